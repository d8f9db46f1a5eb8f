package org.mfsha.agent.serving.proxy;

import static java.util.Objects.requireNonNull;

import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Holds accepted connections until they are connected to mfsmaster, whose listen backlog is small. A connection waits
 * until it has sent something. Not thread-safe.
 *
 * <p>A mount gives up its connection after a second, so the newest connections are served first, and old ones are
 * turned away. A long queue would otherwise serve only connections that are already dead. Addresses that have been
 * served often come last and take turns, so that one host cannot delay the others.
 *
 * @param <C> the type of a connection
 */
final class AcceptQueue<C> {
    static final int MAX_CONNECTIONS = 4_096;

    /** The number of connections for which an address has priority. */
    static final int PRIORITY_CONNECTIONS = 16;

    /** Bounds memory use. Further addresses have no priority. */
    private static final int MAX_ADDRESSES = 32_768;

    /** A mount waits 1 s for the reply to its registration (mastercomm.c, fs_reconnect; 3.0.117 and 4.59.2). */
    static final long MAX_WAIT = Duration.ofMillis(900).toNanos();

    /** mfsmaster closes a silent connection after the same time (matoclserv.c). */
    private static final long SILENCE_TIMEOUT = Duration.ofSeconds(10).toNanos();

    /** See {@link #isStuck}. */
    static final long STUCK_TIMEOUT = Duration.ofSeconds(10).toNanos();

    private record Waiting(InetAddress address, long since) {}

    private final LinkedHashMap<C, Long> silentSince = new LinkedHashMap<>();
    private final LinkedHashMap<C, Waiting> waiting = new LinkedHashMap<>();
    private final LinkedHashMap<InetAddress, Deque<C>> turns = new LinkedHashMap<>();
    private final Map<InetAddress, Integer> servedByAddress = new HashMap<>();
    private final Consumer<C> discard;
    private long servedSinceProgress = ProxyLoop.MAX_CONNECTING;
    private long progressAt;
    private long turnedAwayAt;

    /** @param discard closes a connection that will not be served */
    AcceptQueue(Consumer<C> discard) {
        this.discard = discard;
    }

    void add(C connection, long now) {
        silentSince.put(connection, now);
    }

    /** Records that a connection has become readable. */
    void readable(C connection, InetAddress address, long now) {
        if (silentSince.remove(connection) != null) {
            waiting.put(connection, new Waiting(address, now));
            Deque<C> connections = turns.computeIfAbsent(address, _ -> new ArrayDeque<>(1));
            connections.add(connection);
            if (hasPriority(address)) {
                turns.putFirst(address, connections);
            }
        }
    }

    private boolean hasPriority(InetAddress address) {
        return servedByAddress.size() < MAX_ADDRESSES
                && servedByAddress.getOrDefault(address, 0) < PRIORITY_CONNECTIONS;
    }

    boolean hasNext() {
        return !waiting.isEmpty();
    }

    /** Removes the newest readable connection of the address whose turn it is. */
    C next() {
        Map.Entry<InetAddress, Deque<C>> turn = turns.firstEntry();
        if (hasPriority(turn.getKey())) {
            servedByAddress.merge(turn.getKey(), 1, Integer::sum);
        } else {
            turns.putLast(turn.getKey(), turn.getValue());
        }
        servedSinceProgress++;
        return remove(turn.getKey(), Deque::removeLast);
    }

    private C remove(InetAddress address, Function<Deque<C>, C> end) {
        Deque<C> connections = requireNonNull(turns.get(address));
        C connection = end.apply(connections);
        if (connections.isEmpty()) {
            turns.remove(address);
        }
        waiting.remove(connection);
        return connection;
    }

    /**
     * Discards the connections that have waited too long, and those that do not fit and would be served last.
     *
     * @param room the number of connections that may remain, if that is less than {@link #MAX_CONNECTIONS}
     * @return whether a connection that has sent something was turned away
     */
    boolean expire(int room, long now) {
        int limit = Math.min(room, MAX_CONNECTIONS);
        while (!silentSince.isEmpty()
                && (silentSince.size() > limit / 2
                        || now - silentSince.firstEntry().getValue() >= SILENCE_TIMEOUT)) {
            discard.accept(silentSince.pollFirstEntry().getKey());
        }
        int before = waiting.size();
        while (hasNext() && (silentSince.size() + waiting.size() > limit || now - oldest().since >= MAX_WAIT)) {
            InetAddress address = now - oldest().since >= MAX_WAIT
                    ? oldest().address
                    : turns.lastEntry().getKey();
            discard.accept(remove(address, Deque::removeFirst));
            turnedAway(now);
        }
        return waiting.size() < before;
    }

    private Waiting oldest() {
        return waiting.firstEntry().getValue();
    }

    /** Records that a client has not been admitted. */
    void turnedAway(long now) {
        if (servedSinceProgress >= ProxyLoop.MAX_CONNECTING || now - turnedAwayAt >= STUCK_TIMEOUT / 2) {
            servedSinceProgress = 0;
            progressAt = now;
        }
        turnedAwayAt = now;
    }

    /**
     * Returns whether clients have been turned away for {@link #STUCK_TIMEOUT}, while hardly any were served. Neither a
     * flood of connections nor a busy mfsmaster causes that, because the proxy then still serves
     * {@link ProxyLoop#MAX_CONNECTING} in each second.
     */
    boolean isStuck() {
        return turnedAwayAt - progressAt >= STUCK_TIMEOUT;
    }

    void discardAll() {
        silentSince.keySet().forEach(discard);
        silentSince.clear();
        while (hasNext()) {
            discard.accept(next());
        }
    }
}

package org.mfsha.agent.serving.proxy;

import static java.util.Objects.requireNonNull;

import java.net.InetAddress;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.function.Consumer;

/**
 * Holds accepted connections until they are connected to mfsmaster, whose listen backlog is small. A connection waits
 * until it has sent something, and the addresses take turns, so that one host cannot delay the others. Not thread-safe.
 */
final class AcceptQueue {
    static final int MAX_CONNECTIONS = 4_096;

    /** mfsmaster closes a silent connection after the same time (matoclserv.c). */
    private static final long SILENCE_TIMEOUT = Duration.ofSeconds(10).toNanos();

    private final LinkedHashMap<SocketChannel, Long> silentSince = new LinkedHashMap<>();
    private final LinkedHashMap<InetAddress, Deque<SocketChannel>> ready = new LinkedHashMap<>();
    private final Consumer<SocketChannel> discard;
    private int readyCount;

    /** @param discard closes a connection that will not be served */
    AcceptQueue(Consumer<SocketChannel> discard) {
        this.discard = discard;
    }

    void add(SocketChannel channel, long now) {
        silentSince.put(channel, now);
        if (silentSince.size() + readyCount > MAX_CONNECTIONS) {
            discard.accept(
                    silentSince.size() > readyCount
                            ? silentSince.pollFirstEntry().getKey()
                            : take(Collections.max(
                                            ready.entrySet(),
                                            Comparator.comparingInt(
                                                    entry -> entry.getValue().size()))
                                    .getKey()));
        }
    }

    /** Records that a connection has become readable. */
    void readable(SocketChannel channel) {
        if (silentSince.remove(channel) != null) {
            ready.computeIfAbsent(channel.socket().getInetAddress(), _ -> new ArrayDeque<>())
                    .add(channel);
            readyCount++;
        }
    }

    boolean hasNext() {
        return readyCount > 0;
    }

    /** Removes the oldest readable connection of the address whose turn it is. */
    SocketChannel next() {
        return take(ready.firstEntry().getKey());
    }

    private SocketChannel take(InetAddress address) {
        Deque<SocketChannel> channels = requireNonNull(ready.remove(address));
        if (channels.size() > 1) {
            ready.put(address, channels);
        }
        readyCount--;
        return channels.remove();
    }

    void expire(long now) {
        while (!silentSince.isEmpty() && now - silentSince.firstEntry().getValue() >= SILENCE_TIMEOUT) {
            discard.accept(silentSince.pollFirstEntry().getKey());
        }
    }

    void discardAll() {
        silentSince.keySet().forEach(discard);
        silentSince.clear();
        while (hasNext()) {
            discard.accept(next());
        }
    }
}

package org.mfsha.agent.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.agent.network.messages.PeerMessage.Connections;
import org.mfsha.linux.BootClock;

/**
 * Stores the most recent list of the leader's client connections, which the next leader needs in order to reset them
 * after a takeover. Thread-safe.
 */
public final class KnownConnections {
    /** The longest time between two reports of a leader whose mfsmaster has connections. */
    public static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

    @GuardedBy("this")
    private final Map<Integer, List<ClientConnection>> parts = new HashMap<>();

    @GuardedBy("this")
    private long epoch;

    @GuardedBy("this")
    private long serial;

    @GuardedBy("this")
    private List<ClientConnection> current = List.of();

    @GuardedBy("this")
    private Map<Integer, List<ClientConnection>> byPort = Map.of();

    @GuardedBy("this")
    private OptionalLong lastServedNanos = OptionalLong.empty();

    @GuardedBy("this")
    private OptionalLong failedByNanos = OptionalLong.empty();

    /**
     * Adds one part of a list received from the leader. Ignores it if a part of a later list, from the same or a later
     * leader, has already arrived.
     */
    public synchronized void accept(Connections message) {
        if (!advanceTo(message.epoch(), message.serial())) {
            return;
        }
        recordUnresponsive(message.unresponsive().orElse(Duration.ZERO));
        boolean isNew = parts.put(message.part(), message.connections()) == null;
        if (parts.size() == message.parts()) {
            update(isNew ? parts.values().stream().flatMap(List::stream).toList() : current, message.stall());
        }
    }

    @GuardedBy("this")
    private void update(List<ClientConnection> connections, Duration stall) {
        if (!connections.equals(current)) {
            current = List.copyOf(connections);
            byPort = current.stream()
                    .collect(Collectors.groupingBy(ClientConnection::port, Collectors.toUnmodifiableList()));
        }
        lastServedNanos = OptionalLong.of(BootClock.nanos() - stall.toNanos());
    }

    /** Starts collecting the given list if it is newer than the current one. Returns false if it is older. */
    @GuardedBy("this")
    private boolean advanceTo(long newEpoch, long newSerial) {
        int order = newEpoch == epoch ? Long.compare(newSerial, serial) : Long.compare(newEpoch, epoch);
        if (order > 0) {
            epoch = newEpoch;
            serial = newSerial;
            parts.clear();
        }
        return order >= 0;
    }

    /**
     * Replaces the list with the connections that this node observes as the leader. Lists received for this or an
     * earlier epoch are ignored from now on.
     */
    public synchronized void replace(long leaderEpoch, List<ClientConnection> connections, Duration stall) {
        advanceTo(leaderEpoch + 1, 0);
        update(connections, stall);
    }

    /** Returns the most recent complete list. */
    public synchronized List<ClientConnection> all() {
        return current;
    }

    /** Returns those of {@link #all} that are connected to one of mfsmaster's ports. */
    public synchronized List<ClientConnection> to(int port) {
        return byPort.getOrDefault(port, List.of());
    }

    /**
     * Returns the time since a leader was last known to serve these connections without a stall, or empty if no leader
     * has reported any.
     */
    public synchronized Optional<Duration> outage() {
        return lastServedNanos.stream()
                .mapToObj(nanos -> Duration.ofNanos(BootClock.nanos() - nanos))
                .findAny();
    }

    /** Records a leader's report of the time since its mfsmaster's last reply, which is zero while that replies. */
    public synchronized void recordUnresponsive(Duration time) {
        failedByNanos =
                OptionalLong.of(BootClock.nanos() + (time.isZero() ? REPORT_INTERVAL : time.negated()).toNanos());
    }

    /**
     * Estimates since when a failed mfsmaster has served no client, on the {@link BootClock}: since the start of its
     * hang, or else since the first report that its leader has not sent. Empty if no leader has reported.
     */
    public synchronized OptionalLong failedByNanos() {
        return failedByNanos;
    }

    /** Returns the start of the {@link #outage} on the {@link BootClock}. */
    synchronized OptionalLong lastServedNanos() {
        return lastServedNanos;
    }

    /** Records the start of the {@link #outage} that an earlier agent has stored. Ignores a time in the future. */
    synchronized void servedAt(long nanos) {
        if (lastServedNanos.isEmpty() && nanos <= BootClock.nanos()) {
            lastServedNanos = OptionalLong.of(nanos);
        }
    }

    /**
     * Splits a list of connections into messages that each fit into a datagram.
     *
     * @param epoch the sender's epoch, which orders its lists after those of all earlier leaders, including the same
     *     node before a restart
     * @param count the sequence number of the list within the epoch; it starts at 1, and increases with each change
     * @param stall see {@link Connections#stall}
     * @param unresponsive see {@link Connections#unresponsive}
     */
    public static List<Connections> toMessages(
            long epoch, long count, List<ClientConnection> connections, Duration stall, Duration unresponsive) {
        int parts = Math.max(1, Math.ceilDiv(connections.size(), Connections.MAX_CONNECTIONS));
        List<Connections> messages = new ArrayList<>();
        for (int part = 0; part < parts; part++) {
            int from = part * Connections.MAX_CONNECTIONS;
            int to = Math.min(connections.size(), from + Connections.MAX_CONNECTIONS);
            messages.add(new Connections(
                    epoch, count, part, parts, connections.subList(from, to), stall, Optional.of(unresponsive)));
        }
        return messages;
    }
}

package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides when chunkservers must register again after a takeover, because {@link DeletionCheck} cannot ask them about
 * the previous master's deletions. A chunkserver that registers after its deletions have ended lists no deleted copy.
 * Times are nanoseconds of a monotonic clock. Not thread-safe.
 *
 * <p>The {@link Registration} does not finish meanwhile. The proxy therefore keeps retrying the requests for
 * unregistered chunks, and the master starts no chunk replication or deletion.
 *
 * <p>A chunkserver connects only on a periodic timer, which a disconnection does not restart (masterconn.c,
 * masterconn_reconnect; 3.0.117 and 4.59.2). Its first connection shows when that timer fires. Each connection is reset
 * shortly before the timer fires again, so that the chunkserver is absent for only half a second.
 */
public final class SecondRegistration {
    /**
     * The time for which the previous master's deletions are assumed to continue. A chunkserver does not show whether
     * it is deleting. Writes to chunks that lack a copy wait for this time, so it is shorter than the 60 s for which
     * they wait after a restart of plain MooseFS (REPLICATIONS_DELAY_INIT).
     */
    static final long DELETION_TIME = Duration.ofSeconds(30).toNanos();

    /** The default of MASTER_RECONNECTION_DELAY. It is also a multiple of the recommended value, 1 s. */
    static final long TIMER_PERIOD = Duration.ofSeconds(5).toNanos();

    /**
     * How long writes are delayed before a reset. The commands that earlier writes have caused, such as a change of a
     * chunk's version, can finish in this time.
     */
    static final long QUIET_TIME = Duration.ofMillis(200).toNanos();

    /** The time from a reset to the chunkserver's timer. It allows for delays in the caller's polling and its reset. */
    static final long MARGIN = Duration.ofMillis(500).toNanos();

    /** How long a connection may survive its reset. The master closes a silent one after 10 s (matocsserv.c). */
    static final long CLOSE_TIMEOUT = Duration.ofSeconds(15).toNanos();

    private final long deletionsEndAt;

    /** When each connection was first listed. Contains only those from before {@link #deletionsEndAt}. */
    private final Map<Long, Long> earlyConnections = new HashMap<>();

    /** When the quiet time began for each connection that is being closed. */
    private final Map<Long, Long> closing = new HashMap<>();

    private final Set<Long> reset = new HashSet<>();
    private final Set<Deletion> covered = new HashSet<>();
    private boolean failed;

    /** Creates the schedule. Call this when the master starts listening. */
    public SecondRegistration(long now) {
        this.deletionsEndAt = now + DELETION_TIME;
    }

    /** Returns whether {@link #advance} needs the connections even if no deletion is unverifiable any more. */
    public boolean isClosing() {
        return !closing.isEmpty();
    }

    /**
     * Postpones or interrupts the registration as necessary. Call this before each {@link Registration#progress}, at
     * least every 100 ms, until the registration has finished.
     *
     * @param collected whether the other nodes have reported the deletions that they have recorded
     * @param unverifiable the result of {@link DeletionCheck#unverifiable}
     * @param connections the chunkservers' established connections, as in {@link Deletion#connection}
     * @return the connections that the caller must reset now; each is returned only once
     */
    public List<Long> advance(
            Registration registration,
            boolean collected,
            Collection<Deletion> unverifiable,
            Set<Long> connections,
            long now) {
        boolean early = now - deletionsEndAt < 0;
        if (early) {
            connections.forEach(connection -> earlyConnections.putIfAbsent(connection, now));
        }
        // mfsmaster deletes a valid copy only if it is surplus. If no copy is surplus, none was being deleted.
        List<Deletion> dangerous = unverifiable.stream()
                .filter(deletion -> !deletion.isUnrecorded() || registration.mayHaveSurplusCopies())
                .toList();
        unverifiable.stream().filter(Deletion::isUnrecorded).forEach(covered::add);
        boolean waiting = early && (!collected || !dangerous.isEmpty());
        for (long connection : connections) {
            if (earlyConnections.containsKey(connection) && !reset.contains(connection)) {
                waiting |= schedule(connection, dangerous, now);
            }
        }
        closing.keySet().retainAll(connections);
        failed |= closing.entrySet()
                .removeIf(entry -> reset.contains(entry.getKey()) && now - entry.getValue() >= CLOSE_TIMEOUT);
        if (isClosing()) {
            registration.interrupt(now);
        }
        registration.postponeEnd(waiting);
        List<Long> due = closing.entrySet().stream()
                .filter(entry -> !reset.contains(entry.getKey()) && now - entry.getValue() >= QUIET_TIME)
                .map(Map.Entry::getKey)
                .toList();
        reset.addAll(due);
        return due;
    }

    /** Starts the quiet time of a connection when it is due. Returns whether the connection must be reset at all. */
    private boolean schedule(long connection, List<Deletion> dangerous, long now) {
        List<Deletion> received = dangerous.stream()
                .filter(deletion -> deletion.mayHaveReached(connection))
                .toList();
        long connectedAt = earlyConnections.getOrDefault(connection, now);
        long timerAt = connectedAt + Math.ceilDiv(deletionsEndAt - connectedAt, TIMER_PERIOD) * TIMER_PERIOD;
        if (!received.isEmpty() && now - (timerAt - MARGIN - QUIET_TIME) >= 0) {
            closing.putIfAbsent(connection, now);
            covered.addAll(received);
        }
        return !received.isEmpty();
    }

    /** Returns whether a connection has survived its reset, so that the master may still count deleted copies. */
    public boolean hasFailed() {
        return failed;
    }

    /** Returns the deletions that need no further check. Valid once the registration has finished. */
    public Set<Deletion> verified() {
        return failed ? Set.of() : Set.copyOf(covered);
    }
}

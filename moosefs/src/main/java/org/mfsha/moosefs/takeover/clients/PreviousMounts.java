package org.mfsha.moosefs.takeover.clients;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The sessions of the previous master at the takeover. Immutable.
 *
 * @param hosts by session, the client's dotted IPv4 address; omitted where it is unknown
 * @param movable the sessions that may have moved to another address; see {@link MountTracker#movable}
 * @param disconnectedFor by session, the time since its disconnection, in whole seconds. Empty if no session was
 *     connected, because the master may then have been cut off from mounts that are still running
 * @param unmounted the sessions whose clients are known to have unmounted
 */
public record PreviousMounts(
        Map<Long, String> hosts, Set<Long> movable, Map<Long, Duration> disconnectedFor, Set<Long> unmounted) {
    /** The value for a master without sessions. */
    public static final PreviousMounts NONE = new PreviousMounts(Map.of(), Set.of(), Map.of(), Set.of());

    /** The precision of the timestamps in the changelog. */
    private static final Duration PRECISION = Duration.ofSeconds(1);

    /** Copies the collections. */
    public PreviousMounts {
        hosts = Map.copyOf(hosts);
        movable = Set.copyOf(movable);
        disconnectedFor = Map.copyOf(disconnectedFor);
        unmounted = Set.copyOf(unmounted);
    }

    /**
     * Returns the sessions that disconnected while the previous master was still serving, each with the time since
     * then. The proxy does not wait for their appends.
     *
     * <p>The result is empty after a switchover that has carried append reservations over. The old leader has then
     * determined exactly which sessions may have unknown reservations.
     *
     * @param outage upper bound for how long the clients have been without a master
     * @param carriedOver the sessions whose reservations a switchover has carried over
     */
    public Map<Long, Duration> departed(Duration outage, Set<Long> carriedOver) {
        if (!carriedOver.isEmpty()) {
            return Map.of();
        }
        return disconnectedFor.entrySet().stream()
                .filter(session -> session.getValue().compareTo(outage.plus(PRECISION)) > 0)
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    /** Returns whether the session's client may have last connected from another address than {@link #hosts} has. */
    public boolean mayHaveMoved(long session) {
        return movable.contains(session) || !hosts.containsKey(session);
    }

    /** Returns the address of the session's client, or else the session's id, as text for the operator. */
    public String hostOf(long session) {
        return hosts.getOrDefault(session, "session " + session);
    }
}

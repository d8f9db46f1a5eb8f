package org.mfsha.agent.monitoring.readiness;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Turns a follower's queries to the leader's ports into a verdict. One instance covers one leadership. Uses no
 * clock. Not thread-safe.
 */
final class LeaderReachability {
    /** Longer than a switchover blocks the clients. */
    static final long TIMEOUT = Duration.ofSeconds(3).toNanos();

    /**
     * How long queries may fail before an address that has never replied counts as unreachable. Covers lost ARP
     * announcements and a busy new leader.
     */
    static final long FIRST_TIMEOUT = Duration.ofSeconds(10).toNanos();

    /** Replaces {@link #FIRST_TIMEOUT} if a cloud's API or a routing protocol has to move the address. */
    static final long MOVE_TIMEOUT = Duration.ofSeconds(45).toNanos();

    private static final int MIN_FAILURES = 3;

    private record Failing(long since, int count) {}

    private final Set<InetSocketAddress> reached = new HashSet<>();
    private final Map<InetSocketAddress, Failing> failing = new HashMap<>();
    private final long firstTimeout;

    /**
     * Creates a tracker that decides from the results of queries whether the endpoints of one leader are unreachable.
     *
     * @param duringOutage whether the previous leader was unreachable too, so that clients are already waiting
     * @param movedExternally whether the address may need more than ARP to follow the leader
     */
    LeaderReachability(boolean duringOutage, boolean movedExternally) {
        this.firstTimeout = duringOutage ? TIMEOUT : movedExternally ? MOVE_TIMEOUT : FIRST_TIMEOUT;
    }

    /**
     * Records the result of a query, and returns whether the endpoint now counts as unreachable.
     *
     * @param expected whether this node should be able to reach the endpoint even if it has not yet done so
     */
    boolean record(InetSocketAddress endpoint, boolean expected, boolean success, long now) {
        if (success) {
            reached.add(endpoint);
            failing.remove(endpoint);
            return false;
        }
        Failing state = failing.merge(endpoint, new Failing(now, 1), (old, _) -> new Failing(old.since, old.count + 1));
        boolean addressHasMoved =
                reached.stream().anyMatch(other -> other.getAddress().equals(endpoint.getAddress()));
        return (expected || reached.contains(endpoint))
                && state.count >= MIN_FAILURES
                && now - state.since >= (addressHasMoved ? TIMEOUT : firstTimeout);
    }
}

package org.mfsha.core.replica;

/**
 * Decides what an agent does between the request to stop and its exit. The hosts of a site often stop within seconds of
 * each other, so each agent first announces that it is stopping, and does not become the leader from then on.
 *
 * <p>The last leader should end with a final drain, which proves to the next one that nothing is missing. It needs its
 * lease for that, so a voter stays for a limited time while the leader depends on it. No data depends on this policy:
 * without that proof, the next leader assumes a crash.
 */
public final class StopPolicy {
    /** The time in which agents that stop together learn that of each other. The leader serves meanwhile. */
    private static final long ANNOUNCEMENT_NANOS = 200_000_000L;

    /** Limits the waits. With the other steps of a stop, it must fit into the unit's TimeoutStopSec. */
    private static final long MAX_WAIT_NANOS = 15_000_000_000L;

    private StopPolicy() {}

    /** The part that the stopping node has in the cluster. */
    public enum Part {
        /** It is the leader, and its mfsmaster serves. */
        SERVING,
        /** It is taking over, or handing the leadership over. */
        CHANGING,
        /** It votes for a leader that is not stopping. */
        VOTING,
        /** It follows a leader that has announced its stop. */
        FOLLOWING_STOPPING_LEADER,
        /** No leader needs it: there is none, the leader is paused, or this node does not vote or cannot serve. */
        NONE
    }

    /** The next step. */
    public enum Step {
        /** Ask again shortly. */
        WAIT,
        /** Try a switchover, and ask again. */
        HAND_OVER,
        /** Perform the final drain, stop mfsmaster, and exit. */
        DRAIN,
        EXIT
    }

    /**
     * What the stopping node knows.
     *
     * @param keepsQuorum whether the other voters that are reachable and not stopping are a quorum
     * @param siteStops whether the operator has requested that all candidates stop
     * @param hasTriedHandover whether this stop has had a {@link Step#HAND_OVER}
     * @param waitedNanos the time since the announcement, without that of the handover
     */
    public record Situation(
            Part part, boolean keepsQuorum, boolean siteStops, boolean hasTriedHandover, long waitedNanos) {}

    /** Returns the next step. */
    public static Step next(Situation now) {
        if (now.waitedNanos() < ANNOUNCEMENT_NANOS) {
            return Step.WAIT;
        }
        Step waitIfInTime = now.waitedNanos() < MAX_WAIT_NANOS ? Step.WAIT : Step.EXIT;
        boolean serviceContinues = now.keepsQuorum() && !now.siteStops();
        return switch (now.part()) {
            case SERVING -> serviceContinues && !now.hasTriedHandover() ? Step.HAND_OVER : Step.DRAIN;
            case CHANGING, FOLLOWING_STOPPING_LEADER -> waitIfInTime;
            case VOTING -> serviceContinues ? Step.EXIT : waitIfInTime;
            case NONE -> Step.EXIT;
        };
    }
}

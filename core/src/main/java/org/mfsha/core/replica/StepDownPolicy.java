package org.mfsha.core.replica;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides whether a leader stays, switches over, or kills its mfsmaster. Monitors only report what they observe. One
 * instance lasts as long as the agent, so that it limits a series of leaderships. Times are nanoseconds of a monotonic
 * clock. Pure and not thread-safe.
 *
 * <p>A master is given up only if that can shorten the outage. Each automatic switchover doubles the time before this
 * node starts the next one for that cause, so lasting faults on several nodes cause only a logarithmic number of
 * switchovers.
 */
public final class StepDownPolicy {
    private static final long SECOND = 1_000_000_000;

    /** The settings for production. A failover of a storage path usually takes less than 30 s. */
    public static final Limits DEFAULT_LIMITS = new Limits(30 * SECOND, 5 * SECOND);

    /** A restarting switch also takes the standby's link down, and the standby needs time to report that. */
    private static final long ISOLATION_GRACE = 2 * SECOND;

    /** The backoff is reset after this long without a need to switch over. */
    private static final long RESET_AFTER = 86_400 * SECOND;

    private static final int MAX_DOUBLINGS = 24;

    /** The metadata may have grown since it was loaded, and a reload also replays the changelog. */
    private static final int RELOAD_MARGIN = 2;

    private final Limits limits;
    private final Set<Cause> hadSuccessor = EnumSet.noneOf(Cause.class);
    private boolean couldBeReplaced;

    /** The length of the current hang at its latest report. */
    private long reportedNanos;

    /** The part of the current hang during which the storage was stalled. */
    private long stalledNanos;

    /** Separate, so that many failbacks do not delay a switchover that ends an outage. */
    private final Map<Cause, Backoff> backoffs = new EnumMap<>(Cause.class);

    private record Backoff(int switchovers, long notBefore) {}

    /**
     * The policy's timeouts.
     *
     * @param minHangNanos the shortest hang after which a master without a successor is killed
     * @param firstBackoffNanos the time after the first automatic switchover in which no other one starts
     */
    public record Limits(long minHangNanos, long firstBackoffNanos) {}

    /** Why a leader may be worse than a standby. */
    public enum Cause {
        /** Its link to the clients or to the other nodes has failed. */
        ISOLATED,
        /** No other host can connect to its virtual IP. */
        UNREACHABLE,
        /** Its changelog cannot be written, or soon cannot. */
        DISK_FULL,
        /** The operator prefers another candidate. */
        FAILBACK
    }

    /** The result of a report. */
    public sealed interface Decision {
        /** The leader keeps its role. The reason completes a message for the operator. */
        record Stay(String reason) implements Decision {}

        /** The leader switches over. */
        record SwitchOver() implements Decision {}

        /** The leader kills its mfsmaster, and resigns. */
        record Kill() implements Decision {}
    }

    /** The outcome of a test write to a voter's disk. */
    public enum Write {
        SUCCEEDED,
        /** The disk responds with an error. A full disk does so, although its node can still vote. */
        FAILED,
        /** The write has not ended, or the voter does not reply. */
        BLOCKED
    }

    /**
     * A voter, as seen while mfsmaster hangs.
     *
     * @param candidate whether it can run mfsmaster
     * @param hotStandby whether it reports that it could take over
     */
    public record Voter(Write write, boolean candidate, boolean hotStandby) {}

    /**
     * The other nodes, as seen while mfsmaster hangs.
     *
     * @param hotStandby whether a standby could take over, and has just written to its disk
     * @param quorum whether a quorum has just written to its disks, which an election requires
     * @param stalled whether so many writes are blocked that no other mfsmaster could start to serve
     */
    public record Successors(boolean hotStandby, boolean quorum, boolean stalled) {
        /**
         * Evaluates the test writes.
         *
         * @param voters all voters, including the leader and those that are unreachable
         * @param external whether an external failover manager elects the leader, which needs no quorum
         */
        public static Successors of(List<Voter> voters, boolean external) {
            int quorum = external ? 0 : voters.size() / 2 + 1;
            List<Voter> responding = voters.stream()
                    .filter(voter -> voter.write() != Write.BLOCKED)
                    .toList();
            List<Voter> writing = voters.stream()
                    .filter(voter -> voter.write() == Write.SUCCEEDED)
                    .toList();
            return new Successors(
                    writing.stream().anyMatch(Voter::hotStandby),
                    writing.size() >= quorum,
                    responding.size() < quorum || responding.stream().noneMatch(Voter::candidate));
        }

        public boolean canTakeOver() {
            return hotStandby && quorum;
        }
    }

    public StepDownPolicy(Limits limits) {
        this.limits = limits;
    }

    /**
     * Decides about an mfsmaster that does not respond. While the storage is stalled, mfsmaster is never killed: it
     * continues as soon as the stall ends, whereas a new one would first have to load the metadata. That time does not
     * count towards the timeout for a restart either.
     *
     * @param hangNanos the time since its last reply
     * @param loadNanos how long it took to load the metadata
     * @param prompt whether the disks have responded at once throughout this hang. Otherwise a stall that they share
     *     with mfsmaster may have just ended, so mfsmaster gets until the next report to reply
     */
    public Decision onHang(long hangNanos, long loadNanos, Successors successors, boolean prompt) {
        boolean confirmed = prompt || couldBeReplaced;
        couldBeReplaced = successors.canTakeOver();
        long sinceLastReport = hangNanos - reportedNanos;
        reportedNanos = hangNanos;
        if (successors.stalled()) {
            stalledNanos += sinceLastReport;
            return new Decision.Stay("too few nodes can write to their disks for another mfsmaster to start,"
                    + " so it is kept until the storage responds");
        }
        long timeout = Math.max(limits.minHangNanos(), RELOAD_MARGIN * loadNanos) + stalledNanos;
        if ((couldBeReplaced && confirmed) || hangNanos >= timeout) {
            return new Decision.Kill();
        }
        if (couldBeReplaced) {
            return new Decision.Stay("it is replaced unless it replies now");
        }
        return new Decision.Stay((successors.hotStandby()
                        ? "a quorum could not write to its disks"
                        : "no hot standby with a responding disk is available")
                + ", so it is restarted only after "
                + timeout / SECOND + " s");
    }

    /** Records the end of a hang. */
    public void onResponsive() {
        couldBeReplaced = false;
        reportedNanos = 0;
        stalledNanos = 0;
    }

    /**
     * Decides about a leader that serves, but worse than a standby would. Reported about once a second while that
     * lasts. {@link Decision.SwitchOver} counts as an attempt, even if it is cancelled, because each one blocks the
     * clients.
     *
     * @param lastedNanos the time since the first report of this condition
     * @param hasSuccessor whether a switchover would be accepted now
     */
    public Decision onImpaired(Cause cause, long lastedNanos, boolean hasSuccessor, long now) {
        boolean hadOne = hasSuccessor ? !hadSuccessor.add(cause) : hadSuccessor.remove(cause);
        if (!hasSuccessor) {
            return new Decision.Stay("no hot standby is available");
        }
        // When a network comes back, a standby may notice it just before this node does.
        if (cause == Cause.ISOLATED && (lastedNanos < ISOLATION_GRACE || !hadOne)) {
            return new Decision.Stay("");
        }
        Backoff last = backoffs.getOrDefault(cause, new Backoff(0, now));
        if (now - last.notBefore() < 0) {
            return new Decision.Stay("this node has switched over repeatedly, and tries again in "
                    + Math.ceilDiv(last.notBefore() - now, SECOND) + " s");
        }
        int earlier = now - last.notBefore() < RESET_AFTER ? last.switchovers() : 0;
        backoffs.put(
                cause,
                new Backoff(earlier + 1, now + (limits.firstBackoffNanos() << Math.min(earlier, MAX_DOUBLINGS))));
        return new Decision.SwitchOver();
    }
}

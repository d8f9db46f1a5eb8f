package org.mfsha.core.replica;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides whether a leader stays, switches over, or kills its mfsmaster. The leader's monitors report their
 * observations here and decide nothing themselves. The agent keeps one instance across all its terms as the leader, so
 * that repeated switchovers can be limited. Times are nanoseconds of a monotonic clock. Performs no I/O, and is not
 * thread-safe.
 *
 * <p>The leader gives up its role only if that can shorten the outage. After each automatic switchover, this node waits
 * twice as long before it starts another one for the same cause. If several nodes have the same lasting fault, the
 * switchovers between them therefore become rare.
 */
public final class StepDownPolicy {
    private static final long SECOND = 1_000_000_000;

    /**
     * The limits for production. A hang of 30 s is tolerated, because the failover of a storage path usually takes
     * less.
     */
    public static final Limits DEFAULT_LIMITS = new Limits(30 * SECOND, 5 * SECOND);

    /**
     * How long an isolated leader waits before it switches over. A network switch that restarts takes the standby's
     * link down too, and the standby needs time to report that.
     */
    private static final long ISOLATION_GRACE = 2 * SECOND;

    /** The backoff is reset after this long without a need to switch over. */
    private static final long RESET_AFTER = 86_400 * SECOND;

    private static final int MAX_DOUBLINGS = 24;

    /**
     * A restart of mfsmaster is assumed to take this multiple of its last load time. The metadata may have grown since,
     * and a restart also replays the changelog.
     */
    private static final int RELOAD_MARGIN = 2;

    private final Limits limits;
    private final Set<Cause> hadSuccessor = EnumSet.noneOf(Cause.class);
    private boolean couldBeReplaced;

    /** How long mfsmaster had been hanging when the current hang was last reported, in nanoseconds. */
    private long reportedNanos;

    /** The part of the current hang during which the storage was stalled. */
    private long stalledNanos;

    /**
     * The backoff for each cause. The causes are counted separately, so that many failbacks do not delay a switchover
     * that would end an outage.
     */
    private final Map<Cause, Backoff> backoffs = new EnumMap<>(Cause.class);

    private record Backoff(int switchovers, long notBefore) {}

    /**
     * The policy's timeouts.
     *
     * @param minHangNanos the shortest hang after which a master without a successor is killed
     * @param firstBackoffNanos the time after the first automatic switchover in which no other one starts
     */
    public record Limits(long minHangNanos, long firstBackoffNanos) {}

    /** A reason why a standby would serve better than the current leader. */
    public enum Cause {
        /** The leader's link to the clients or to the other nodes has failed. */
        ISOLATED,
        /** No other host can connect to the leader's virtual IP. */
        UNREACHABLE,
        /** The leader cannot write its changelog, or soon will be unable to. */
        DISK_FULL,
        /** Replies and commands of mfsmaster were lost, and only the recovery after a takeover repairs the effects. */
        NEEDS_RECOVERY,
        /** The recovery proxy, the placeholders or the record of deletions keeps failing on this leader. */
        PROTECTION_FAILED,
        /** The operator prefers another candidate. */
        FAILBACK
    }

    /** What the leader must do after a monitor has reported a hang of mfsmaster or a reason to switch over. */
    public sealed interface Decision {
        /**
         * The leader keeps its role. The reason is a clause for the operator that explains why the leader does not step
         * down now. It may be empty.
         */
        record Stay(String reason) implements Decision {}

        /** The leader switches over. */
        record SwitchOver() implements Decision {}

        /** The leader kills its mfsmaster, and resigns. */
        record Kill() implements Decision {}
    }

    /** The outcome of a test write to a voter's disk. */
    public enum Write {
        SUCCEEDED,
        /** The disk has responded with an error, for example because it is full. Such a node can still vote. */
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
         * Determines from a test write to each voter's disk whether a standby could replace the hanging mfsmaster,
         * whether an election could succeed, and whether the nodes' storage is stalled.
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
     * Decides whether to kill an mfsmaster that does not respond. It is killed if a hot standby can take over. Without
     * one, it is killed only when the hang has lasted longer than a restart would.
     *
     * <p>mfsmaster is never killed while the nodes' storage is stalled. It continues as soon as the stall ends, whereas
     * a new one would first have to load the metadata. The duration of the stall does not count as part of the hang.
     *
     * @param hangNanos the time since its last reply
     * @param loadNanos how long it took to load the metadata
     * @param prompt whether the voters' disks have responded without delay throughout this hang. If not, a stall of
     *     shared storage may have just ended, so mfsmaster gets until the next report to reply
     */
    public Decision onHang(long hangNanos, long loadNanos, Successors successors, boolean prompt) {
        boolean confirmed = prompt || couldBeReplaced;
        couldBeReplaced = successors.canTakeOver();
        long sinceLastReport = hangNanos - reportedNanos;
        reportedNanos = hangNanos;
        if (successors.stalled()) {
            stalledNanos += sinceLastReport;
            return new Decision.Stay("too few nodes can write to their disks for another mfsmaster to start,"
                    + " so mfsmaster is not killed until the storage responds");
        }
        long timeout = Math.max(limits.minHangNanos(), RELOAD_MARGIN * loadNanos) + stalledNanos;
        if ((couldBeReplaced && confirmed) || hangNanos >= timeout) {
            return new Decision.Kill();
        }
        if (couldBeReplaced) {
            return new Decision.Stay("a standby takes over unless mfsmaster replies now");
        }
        return new Decision.Stay((successors.hotStandby()
                        ? "a quorum could not write to its disks"
                        : "no hot standby with a responding disk is available")
                + ", so mfsmaster is restarted only after "
                + timeout / SECOND + " s");
    }

    /** Records the end of a hang. */
    public void onResponsive() {
        couldBeReplaced = false;
        reportedNanos = 0;
        stalledNanos = 0;
    }

    /**
     * Decides whether a leader switches over because a standby would serve better. The caller reports the condition
     * about once a second while it lasts. Every {@link Decision.SwitchOver} increases the backoff, even if the
     * switchover is then cancelled, because each attempt blocks the clients.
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

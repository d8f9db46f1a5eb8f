package org.mfsha.agent.cluster;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.Optional;
import org.mfsha.core.replica.ClockOffsets;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/** Describes the verdicts of {@link ClockOffsets} for the operator. Stateless. */
public final class ClockRules {
    /** NTP keeps clocks much closer than this, and a heartbeat is rarely delayed this long. */
    private static final Duration TOLERANCE = Duration.ofSeconds(2);

    private ClockRules() {}

    /** Returns a degradation if the node's clock should be corrected. */
    public static Optional<Problem> degradation(String node, ClockOffsets clocks) {
        return clocks.isWrong(TOLERANCE.toMillis())
                ? Optional.of(ProblemId.CLOCK_OFFSET.problem(
                        node,
                        describe(clocks, TOLERANCE) + ", and MooseFS's locks and trash expire by the master's clock",
                        "synchronize all nodes with NTP"))
                : Optional.empty();
    }

    /** Returns why the node must not take over; empty if its clock is safe. */
    public static Optional<String> danger(ClockOffsets clocks, Duration limit) {
        return clocks.isUnsafe(limit.toMillis())
                ? Optional.of(describe(clocks, limit) + ", so its mfsmaster would "
                        + (offset(clocks, limit).isNegative()
                                ? "treat recently written files as locked"
                                : "purge the trash early")
                        + ". Correct the wrong clock, or raise MAX_CLOCK_OFFSET_SECONDS on that node"
                        + " and run `mfsha reload` there")
                : Optional.empty();
    }

    private static Duration offset(ClockOffsets clocks, Duration limit) {
        return Duration.ofMillis(requireNonNull(
                clocks.voters().get(clocks.differing(limit.toMillis()).getFirst())));
    }

    private static String describe(ClockOffsets clocks, Duration limit) {
        Duration offset = offset(clocks, limit);
        return "its clock is " + offset.abs().plusMillis(500).toSeconds() + " s "
                + (offset.isNegative() ? "behind" : "ahead of") + " that of "
                + clocks.differing(limit.toMillis()).getFirst();
    }
}

package org.mfsha.agent.monitoring.readiness;

import java.time.Duration;
import java.util.Optional;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/** Pure functions that turn measurements into degradations. */
final class ReadinessRules {
    private ReadinessRules() {}

    /**
     * Reports a slow disk if two sequential vote writes, by the campaigning node and by a voter, would exceed the
     * election timeout.
     */
    static Optional<Problem> slowDisk(String node, Duration voteWrite, Duration electionTimeout) {
        return voteWrite.multipliedBy(2).compareTo(electionTimeout) <= 0
                ? Optional.empty()
                : Optional.of(ProblemId.SLOW_DISK.problem(
                        node,
                        "writing a vote takes " + voteWrite.toMillis() + " ms, more than half the election timeout of "
                                + electionTimeout.toMillis() + " ms, so an election needs several attempts",
                        "put DATA_PATH on a faster or less busy disk"));
    }
}

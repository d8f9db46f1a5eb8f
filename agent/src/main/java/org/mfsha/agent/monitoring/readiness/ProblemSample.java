package org.mfsha.agent.monitoring.readiness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.Problem;

/**
 * The shared problems of this node at one time. Collecting them can block on a disk, so the heartbeats use a sample.
 *
 * @param atNanos the time at which the sample was taken
 */
record ProblemSample(List<Problem> problems, long atNanos) {
    static final Duration MAX_AGE = Duration.ofSeconds(10);

    /** Returns the problems. If the sample is old, an additional problem states that the list may be incomplete. */
    List<Problem> reportedAt(String node, long nowNanos) {
        List<Problem> reported = new ArrayList<>(problems);
        if (nowNanos - atNanos > MAX_AGE.toNanos()) {
            reported.add(NodeReport.missing(node, "its checks have not finished for " + MAX_AGE.toSeconds() + " s")
                    .withRemedy("check the disks of " + node + ", and run `journalctl -u mfsha` there"));
        }
        return reported;
    }
}

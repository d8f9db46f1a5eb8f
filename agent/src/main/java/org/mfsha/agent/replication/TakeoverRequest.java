package org.mfsha.agent.replication;

import java.util.Optional;
import org.mfsha.agent.serving.PhaseTimer;
import org.mfsha.core.history.Lineage;

/**
 * The parameters of a takeover, as determined by the election.
 *
 * @param lineage the lineage, whose last epoch is the one to serve in
 * @param leaseUntilNanos the expiry of the initial lease, on {@code CLOCK_BOOTTIME}
 * @param hasAllAcked whether this node is guaranteed to have every entry that was acknowledged to clients
 * @param startedAtMillis the start of the campaign, in Unix milliseconds
 * @param phases the timer, which already contains the phases of the election
 */
public record TakeoverRequest(
        Lineage lineage, long leaseUntilNanos, boolean hasAllAcked, long startedAtMillis, PhaseTimer phases) {
    /** Returns the name of the leader that wrote the previous log, or empty at the cluster's first start. */
    Optional<String> previousLeader() {
        return lineage.beforeLatestLog().last().map(epoch -> epoch.leader().name());
    }
}

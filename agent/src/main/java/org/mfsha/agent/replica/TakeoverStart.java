package org.mfsha.agent.replica;

import java.util.Optional;
import org.mfsha.agent.takeover.Phases;
import org.mfsha.core.history.Lineage;

/**
 * What a takeover begins with.
 *
 * @param lineage ends with the epoch to serve in
 * @param leaseUntilNanos until when this node may serve, on the boot clock
 * @param complete whether nothing that clients were told of can be missing
 * @param startedAtMillis when it began to bid, wall clock, milliseconds since 1970
 * @param phases the steps of the election, already timed
 */
public record TakeoverStart(
        Lineage lineage, long leaseUntilNanos, boolean complete, long startedAtMillis, Phases phases) {
    /** The leader of the previous log; empty at the first start. */
    Optional<String> previousLeader() {
        return lineage.beforeLatestLog().last().map(epoch -> epoch.leader().name());
    }
}

package org.mfsha.core.simulation;

import java.util.HashSet;
import java.util.Set;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;

/**
 * Tracks the lineages for which an operator has accepted data loss by forcing a failover. The acceptance lasts until an
 * epoch serves clients, and also covers other nodes with the same data: if mfsmaster fails to start, nothing has
 * changed, including the operator's decision.
 */
final class AcceptedLosses {
    private final Set<Lineage> accepted = new HashSet<>();
    private Set<Lineage> beforeLastStart = Set.of();

    /** Records that a node has persisted its own epoch, which starts a new log. */
    void onEpochCommitted(SimNode node) {
        Lineage lineage = node.voterState().accepted();
        if (lineage.last().orElseThrow().reason() == EpochRecord.Reason.FORCED) {
            accepted.add(lineage.withoutLast());
        }
    }

    void onEpochStarted() {
        beforeLastStart = Set.copyOf(accepted);
        accepted.clear();
    }

    void onEpochFailed() {
        accepted.addAll(beforeLastStart);
    }

    /**
     * Returns whether an operator has accepted the loss of unreachable entries for an epoch that follows this lineage.
     */
    boolean isAcceptedFor(Lineage lineage) {
        return accepted.contains(lineage);
    }
}

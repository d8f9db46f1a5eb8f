package org.mfsha.core.simulation;

import java.util.Optional;
import java.util.TreeSet;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;

/**
 * Checks S10: an epoch that has served is in the lineage of every later leader. Its last entries may be lost, but its
 * record must not be; otherwise nodes that hold its entries would be treated as diverged.
 */
final class ServedEpochsStayInLineage implements Invariant {
    private final TreeSet<Long> served = new TreeSet<>();

    @Override
    public void onServiceStarted(SimNode node) {
        served.add(node.service().epoch());
    }

    @Override
    public void onVoterStatePersisted(SimNode node) {
        Lineage accepted = node.voterState().accepted();
        accepted.last()
                .filter(last -> last.leader().equals(node.id()))
                .flatMap(last -> missing(accepted, last))
                .ifPresent(epoch -> {
                    throw new Violation("S10: " + node.id() + " leads with a lineage that lacks epoch " + epoch
                            + ", which has served clients: " + accepted.records());
                });
    }

    /**
     * Returns a served epoch that the lineage lacks. Epochs before the oldest record are ignored, because a lineage
     * drops old records by design.
     */
    private Optional<Long> missing(Lineage accepted, EpochRecord last) {
        long oldest = accepted.records().getFirst().epoch();
        return served.subSet(oldest, last.epoch()).stream()
                .filter(epoch -> !accepted.contains(epoch))
                .findFirst();
    }
}

package org.mfsha.core.simulation;

/**
 * Checks S7: the log of a standby that replicates from a serving leader does not conflict with the acknowledged
 * entries.
 */
final class StandbysMatchAcknowledgedHistory implements Invariant {
    private final Ledger ledger;

    StandbysMatchAcknowledgedHistory(Ledger ledger) {
        this.ledger = ledger;
    }

    @Override
    public void onReplicated(SimNode node) {
        SimChangelog log = node.runtime().replica().orElseThrow().log();
        int held = ledger.heldBy(log);
        if (held < Math.min(log.size(), ledger.size())) {
            throw new Violation("S7: " + node.id()
                    + " replicates from the leader, but its log diverges from the acknowledged entries at index "
                    + held);
        }
    }
}

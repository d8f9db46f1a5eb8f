package org.mfsha.core.simulation;

/** Checks S3: once an epoch has served clients, no earlier epoch serves again. */
final class OldServiceEndsBeforeNewBegins implements Invariant {
    private final Ledger ledger;
    private long latestEpoch;

    OldServiceEndsBeforeNewBegins(Ledger ledger) {
        this.ledger = ledger;
    }

    @Override
    public void onServiceStarted(SimNode node) {
        checkEpoch(node);
    }

    @Override
    public void onClientRequest(SimNode node) {
        checkEpoch(node);
        if (ledger.heldBy(node.runtime().replica().orElseThrow().log()) < ledger.size()) {
            throw new Violation(
                    "S3: " + node.id() + " accepts a client request although its log lacks acknowledged entries");
        }
    }

    private void checkEpoch(SimNode node) {
        long epoch = node.service().epoch();
        if (node.service().isReachable() && epoch < latestEpoch) {
            throw new Violation("S3: " + node.id() + " serves epoch " + epoch + " after epoch " + latestEpoch);
        }
        if (node.service().isReachable()) {
            latestEpoch = epoch;
        }
    }
}

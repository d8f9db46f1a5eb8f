package org.mfsha.core.simulation;

import java.util.List;
import org.mfsha.core.election.Coordinator;

/** Checks S2: at any instant, at most one node considers its lease valid. */
final class OneLeaseHolder implements Invariant {
    @Override
    public void onServiceChanged(List<SimNode> nodes) {
        int holders = 0;
        for (SimNode node : nodes) {
            holders += holdsLease(node) ? 1 : 0;
        }
        if (holders > 1) {
            throw new Violation("S2: several nodes hold a lease at the same time: "
                    + nodes.stream()
                            .filter(OneLeaseHolder::holdsLease)
                            .map(node -> node.id() + " in epoch "
                                    + node.view().orElseThrow().leaderEpoch())
                            .toList());
        }
    }

    private static boolean holdsLease(SimNode node) {
        return node.isCandidate()
                && node.view().flatMap(Coordinator.View::leaseUntil).isPresent();
    }
}

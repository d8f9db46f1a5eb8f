package org.mfsha.core.simulation;

import org.mfsha.core.NodeId;

/**
 * Checks S5: no entry is missing between the checkpoint and the end of a log. The check runs whenever a node starts
 * replicating, receives entries, catches up or starts serving.
 */
final class NoGapInAnyLog implements Invariant {
    @Override
    public void onReplicationStarted(NodeId node, SimChangelog local, NodeId other, SimChangelog remote) {
        check(node, local, "starts replicating from " + other);
        check(other, remote, "starts sending entries to " + node);
    }

    @Override
    public void onReplicated(SimNode node) {
        check(node, "receives entries from the leader");
    }

    @Override
    public void onCaughtUp(SimNode node) {
        check(node, "has caught up");
    }

    @Override
    public void onServiceStarted(SimNode node) {
        check(node, "starts serving");
    }

    private static void check(SimNode node, String when) {
        node.runtime().replica().ifPresent(replica -> check(node.id(), replica.log(), when));
    }

    private static void check(NodeId node, SimChangelog log, String when) {
        if (log.hasGap()) {
            throw new Violation("S5: an entry is missing from the log of " + node + " when it " + when);
        }
    }
}

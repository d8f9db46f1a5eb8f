package org.mfsha.core.simulation;

import org.mfsha.core.NodeId;

/**
 * Checks S7: when a node extends its log with the entries of another node, one of the two logs is a prefix of the
 * other.
 */
final class DivergedHistoriesNeverMerge implements Invariant {
    @Override
    public void onReplicationStarted(NodeId node, SimChangelog local, NodeId other, SimChangelog remote) {
        int common = local.commonPrefixLength(remote);
        if (common < Math.min(local.size(), remote.size())) {
            throw new Violation("S7: " + node + " (" + local.size() + " entries) replicates from " + other + " ("
                    + remote.size() + " entries), but their logs diverge at index " + common);
        }
    }
}

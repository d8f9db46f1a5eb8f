package org.mfsha.node.status;

/** Identifies the reason why the cluster has no leader. The labels are published in the status, and must not change. */
public enum NoLeaderId {
    DISSOLVED,
    SUPERSEDED,
    PAUSED,
    NO_QUORUM,
    FIRST_ELECTION,
    NO_NODE_READY,
    NOT_PROMOTED,
    ELECTION
}

package org.mfsha.agent.config;

/** Distinguishes the nodes that can run mfsmaster from the nodes that only vote. */
public enum NodeKind {
    /** A node that votes, replicates the metadata and can become the leader. */
    CANDIDATE,
    /** A node that only votes. It does not run mfsmaster and never becomes the leader. */
    WITNESS
}

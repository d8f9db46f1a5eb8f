package org.mfsha.core;

import java.util.Locale;

/** The kinds of cluster members, in the order in which they are listed. */
public enum NodeKind {
    /** A node that votes, replicates the metadata and can become the leader. */
    CANDIDATE,
    /** A node that only votes. It does not run mfsmaster and never becomes the leader. */
    WITNESS,
    /**
     * A remote standby, which only replicates the metadata, like a learner in Raft. It does not vote, and no election
     * or client waits for it. It becomes the leader only if the operator forces a new cluster on it.
     */
    REMOTE;

    /** Returns whether a node of this kind counts towards the quorum. */
    public boolean votes() {
        return this != REMOTE;
    }

    /** Returns whether a node of this kind has the metadata and runs mfsmaster. */
    public boolean hasReplica() {
        return this != WITNESS;
    }

    /** Returns the keyword for this kind in files and in the status, such as {@code candidate}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}

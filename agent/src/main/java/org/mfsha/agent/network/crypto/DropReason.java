package org.mfsha.agent.network.crypto;

/** The reason why a received datagram was dropped. */
public enum DropReason {
    /** The header is invalid. The sender is another program, or an incompatible version of mfsha. */
    MALFORMED,
    /** The sender name is this node's own. The datagram was reflected, or another node uses the same name. */
    UNKNOWN_SENDER,
    /**
     * Authentication failed. The datagram was encrypted with a different key or for a different node, or was modified
     * in transit.
     */
    UNDECRYPTABLE,
    /**
     * Not decrypted, because the source has sent too many datagrams from unknown incarnations; see {@link RateLimiter}.
     */
    RATE_LIMITED,
    /**
     * The datagram is from an earlier incarnation of the sender, or the sender has lost its incarnation number (wiped
     * disk).
     */
    OLD_SESSION,
    /** Two incarnations have the same number. A data directory was copied, or two nodes have the same name. */
    SESSION_CLASH,
    /** The datagram is a duplicate, or is too old for the replay window. */
    REPEATED
}

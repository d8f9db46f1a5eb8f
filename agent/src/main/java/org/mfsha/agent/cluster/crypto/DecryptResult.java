package org.mfsha.agent.cluster.crypto;

/** The result of decrypting and validating a received datagram. */
public sealed interface DecryptResult {
    /**
     * An accepted datagram: it is authentic, is not a duplicate, and was sent to this node's current session.
     *
     * @param session the sender's session number
     * @param payload the decrypted payload; the caller owns the array
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Message(String sender, long session, byte[] payload) implements DecryptResult {}

    /**
     * An authentic datagram that does not echo the salt of this node's current session. It could be a replay, so its
     * payload is discarded. The caller should respond with any datagram, because every datagram carries the salt that
     * the sender needs.
     */
    record UnknownSession(String sender) implements DecryptResult {}

    /** A datagram that was dropped for the given reason. */
    record Rejected(DropReason reason) implements DecryptResult {}
}

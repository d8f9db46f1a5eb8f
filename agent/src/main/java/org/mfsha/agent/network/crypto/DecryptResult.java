package org.mfsha.agent.network.crypto;

/** The result of decrypting and validating a received datagram. */
public sealed interface DecryptResult {
    /**
     * An accepted datagram: it is authentic, is not a duplicate, and was sent to this node's current incarnation.
     *
     * @param incarnation the sender's incarnation number
     * @param payload the decrypted payload; the caller owns the array
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Message(String sender, long incarnation, byte[] payload) implements DecryptResult {}

    /**
     * An authentic datagram that does not echo the salt of this node's current incarnation. It could be a replay, so
     * its payload is discarded. The caller should respond with any datagram, because every datagram carries the salt
     * that the sender needs.
     */
    record UnknownIncarnation(String sender) implements DecryptResult {}

    /** A datagram that was dropped for the given reason. */
    record Rejected(DropReason reason) implements DecryptResult {}
}

package org.mfsha.agent.cluster.transport;

/**
 * An authenticated message received from another node.
 *
 * @param sender the name of the sending node
 * @param session the sender's session number; a different number means a different agent process
 * @param payload the decrypted payload; the consumer owns the array
 * @param receivedNanos the {@link System#nanoTime} at which the message arrived
 */
@SuppressWarnings("ArrayRecordComponent")
public record Received(String sender, long session, byte[] payload, long receivedNanos) {}

package org.mfsha.agent.network.transport;

/**
 * An authenticated message received from another node.
 *
 * @param sender the name of the sending node
 * @param incarnation the sender's incarnation number; a different number means a different agent process
 * @param payload the decrypted payload; the consumer owns the array
 * @param receivedNanos the {@link System#nanoTime} at which the message arrived
 */
@SuppressWarnings("ArrayRecordComponent")
public record Received(String sender, long incarnation, byte[] payload, long receivedNanos) {}

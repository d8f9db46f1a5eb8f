/**
 * Defines the datagrams between agents, and encodes all messages between agents. Package {@code requests} defines the
 * requests. Package {@code transport} sends datagrams and requests, and {@code crypto} encrypts them.
 *
 * <p>A message is a record, and {@link org.mfsha.agent.network.messages.PeerCodec} derives its encoding from the
 * components. To add a field, for example to the heartbeat ({@link org.mfsha.agent.network.messages.PeerStatus}):
 *
 * <ol>
 *   <li>Add a component of type {@link java.util.Optional} at the end of the record. During a rolling upgrade, the
 *       preceding release ignores it. In a message from that release, it is empty.
 *   <li>Fill it in where the record is created. For the heartbeat, that is {@code HeartbeatBuilder}.
 * </ol>
 *
 * <p>{@code CompatibilityTest} fails after any other change to the components of an existing message. A datagram must
 * fit into 1,200 bytes, which {@code DatagramSizeTest} checks.
 *
 * <p><b>The encoding is CBOR, without the names of the fields.</b> The longest message is a voter's reply in an
 * election, with up to 48 epochs and the membership. It must fit into 1,200 bytes. With names, it is too long, even
 * when compressed. The price is that a new field must be the last of its record, which {@code CompatibilityTest}
 * checks.
 */
package org.mfsha.agent.network.messages;

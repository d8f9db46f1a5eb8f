/**
 * Defines the datagrams between agents, and encodes all messages between agents. Package {@code requests}
 * defines the requests, {@code transport} sends both, and {@code crypto} encrypts them.
 *
 * <p>A message is a record, and {@link org.mfsha.agent.messages.PeerCodec} derives its encoding from the
 * components. To add a field, for example to the heartbeat ({@link org.mfsha.agent.messages.PeerStatus}):
 *
 * <ol>
 *   <li>Add a component of type {@link java.util.Optional} at the end of the record. During a rolling upgrade, it is
 *       empty in a message from the preceding release, and that release ignores it.
 *   <li>Fill it in where the record is created. For the heartbeat, that is {@code HeartbeatBuilder}.
 * </ol>
 *
 * <p>{@code CompatibilityTest} fails after any other change to a record that is part of a message.
 */
package org.mfsha.agent.messages;

/**
 * Defines, sends and serves the requests between agents, which carry what is too large for a datagram or needs a
 * reply. {@link org.mfsha.agent.network.requests.Requests} lists all of them.
 *
 * <p>Each request has its own encrypted connection (package {@code transport}). The client sends one record, and the
 * server replies with one, unless {@code Requests} states otherwise. {@link org.mfsha.agent.network.messages.PeerCodec}
 * encodes these records. A reply is preceded by its length, as 32 bits in big-endian order, and a length of 0 is a
 * keep-alive.
 *
 * <p>To add a request, define it in {@code Requests}, and list it in {@code Requests.ALL}. Register its handler in
 * {@code Candidate.start} or {@code Witness.start}, or in a method that they call. The preceding release refuses the
 * request during a rolling upgrade, so the client must handle that failure.
 */
package org.mfsha.agent.network.requests;

/**
 * Defines, sends and serves the requests between agents, which carry what is too large for a datagram or needs a
 * reply. {@link org.mfsha.agent.requests.Requests} lists all of them.
 *
 * <p>Each request has its own encrypted connection (package {@code transport}). The client sends one record,
 * and the server usually replies with one. {@link org.mfsha.agent.messages.PeerCodec} encodes both. A reply is
 * preceded by its length, as 32 bits in big-endian order, and a length of 0 is a keep-alive.
 *
 * <p>To add a request, add it to {@code Requests}, and its handler to {@code Candidate} or {@code Witness}. The
 * preceding release refuses it during a rolling upgrade, so the client must handle that failure.
 */
package org.mfsha.agent.requests;

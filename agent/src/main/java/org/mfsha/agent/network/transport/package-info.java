/**
 * Network transport between agents: small messages over UDP and bulk data over TCP, on the same port number.
 *
 * <p>{@link org.mfsha.agent.network.transport.DatagramTransport} carries election messages and log positions. Messages
 * may be delayed, lost, duplicated or reordered. They cannot be forged, replayed or delivered to the wrong node (see
 * package {@code crypto}). Nodes that share several networks have one
 * {@link org.mfsha.agent.network.transport.Link} per network, and {@link org.mfsha.agent.network.transport.Links}
 * tracks which links work.
 *
 * <p>{@link org.mfsha.agent.network.transport.StreamServer} and {@link org.mfsha.agent.network.transport.StreamClient}
 * carry data that is too large for a datagram, such as changelog tails and configuration files. Each connection carries
 * one request and one reply, streamed as encrypted records:
 *
 * <pre>
 * client                                                  server
 *   magic, version, names, client nonce  ---------------->
 *       <----------------  server nonce, encrypted READY          (server is authenticated)
 *   encrypted READY  ------------------------------------>        (client is authenticated)
 *   encrypted REQUEST name, DATA*, END  ----------------->
 *       <----------------  encrypted DATA*, END or ERROR
 * </pre>
 *
 * <p>Until it has decrypted the client's READY record, the server reads and allocates at most 117 bytes, and waits at
 * most two seconds. A stream that ends without END or ERROR is truncated, and the receiver treats it as an error.
 *
 * <p><b>Every datagram is sent over every network</b>, and the receiver drops the duplicates. Lease renewals therefore
 * never have to switch networks, and the core contains no network logic.
 */
package org.mfsha.agent.network.transport;

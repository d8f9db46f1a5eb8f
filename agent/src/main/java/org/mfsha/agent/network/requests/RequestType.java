package org.mfsha.agent.network.requests;

/**
 * Describes a request between agents to both its client and its server.
 *
 * @param name the name on the wire
 * @param body the record that the client sends
 * @param reply the record with which the server replies
 */
public record RequestType<Q extends Record, R extends Record>(String name, Class<Q> body, Class<R> reply) {}

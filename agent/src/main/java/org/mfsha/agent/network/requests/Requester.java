package org.mfsha.agent.network.requests;

import java.io.IOException;
import java.io.InputStream;
import org.mfsha.agent.network.messages.PeerCodec;
import org.mfsha.core.NodeId;

/**
 * Sends {@link Requests} to other agents. Each method throws an {@link IOException} if the node does not respond in
 * time, reports an error, or sends an invalid reply. Implementations are thread-safe.
 */
@FunctionalInterface
public interface Requester {
    /** Sends an encoded request, and returns the stream of the encoded replies, which the caller must close. */
    InputStream transmit(NodeId node, String name, byte[] body) throws IOException;

    /** Sends a request that has one reply, and returns that. */
    default <Q extends Record, R extends Record> R call(NodeId node, RequestType<Q, R> type, Q body)
            throws IOException {
        try (Replies<R> replies = open(node, type, body)) {
            return replies.last();
        }
    }

    /** Sends a request whose connection is used beyond the first reply. The caller must close the result. */
    default <Q extends Record, R extends Record> Replies<R> open(NodeId node, RequestType<Q, R> type, Q body)
            throws IOException {
        return new Replies<>(node, type, transmit(node, type.name(), PeerCodec.encode(type.body(), body)));
    }
}

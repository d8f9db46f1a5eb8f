package org.mfsha.agent.network.crypto;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.mfsha.node.key.ClusterKey;

/**
 * Derives the two keys of a TCP connection, one per direction, from the cluster key and the names and fresh nonces of
 * both sides. A peer that can use these keys has proved that it has the cluster key. A recorded connection cannot be
 * replayed, because its nonces differ.
 */
public final class StreamKeys {
    /** The length of each side's random nonce. */
    public static final int NONCE_BYTES = 32;

    private final ClusterKey key;
    private final byte[] context;

    public StreamKeys(ClusterKey key, String client, String server, byte[] clientNonce, byte[] serverNonce) {
        if (clientNonce.length != NONCE_BYTES || serverNonce.length != NONCE_BYTES) {
            throw new IllegalArgumentException("each nonce must have " + NONCE_BYTES + " bytes");
        }
        byte[] from = client.getBytes(StandardCharsets.US_ASCII);
        byte[] to = server.getBytes(StandardCharsets.US_ASCII);
        this.key = key;
        this.context = ByteBuffer.allocate(2 + from.length + to.length + 2 * NONCE_BYTES)
                .put((byte) from.length)
                .put(from)
                .put((byte) to.length)
                .put(to)
                .put(clientNonce)
                .put(serverNonce)
                .array();
    }

    /** Returns a new cipher for the records that the client sends. */
    public RecordCipher clientToServer() {
        return new RecordCipher(new Aead(key.derive("mfsha stream v1 to server", context)));
    }

    /** Returns a new cipher for the records that the server sends. */
    public RecordCipher serverToClient() {
        return new RecordCipher(new Aead(key.derive("mfsha stream v1 to client", context)));
    }
}

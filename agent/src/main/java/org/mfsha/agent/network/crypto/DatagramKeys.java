package org.mfsha.agent.network.crypto;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import javax.crypto.SecretKey;
import org.mfsha.node.key.ClusterKey;

/** Derives the key that encrypts datagrams from one node to another during one incarnation of the sender. */
final class DatagramKeys {
    private static final String PURPOSE = "mfsha datagram v1";

    private DatagramKeys() {}

    static SecretKey derive(ClusterKey key, String sender, String receiver, long incarnation, IncarnationSalt salt) {
        byte[] from = sender.getBytes(StandardCharsets.US_ASCII);
        byte[] to = receiver.getBytes(StandardCharsets.US_ASCII);
        ByteBuffer context = ByteBuffer.allocate(2 + from.length + to.length + 8 + IncarnationSalt.BYTES);
        context.put((byte) from.length).put(from).put((byte) to.length).put(to).putLong(incarnation);
        salt.writeTo(context);
        return key.derive(PURPOSE, context.array());
    }

    /**
     * Returns the data that the authentication tag covers in addition to the payload: the header and the receiver's
     * name.
     */
    static byte[] associatedData(byte[] header, String receiver) {
        byte[] to = receiver.getBytes(StandardCharsets.US_ASCII);
        return ByteBuffer.allocate(header.length + to.length)
                .put(header)
                .put(to)
                .array();
    }
}

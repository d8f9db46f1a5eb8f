package org.mfsha.agent.network.transport;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.agent.network.crypto.StreamKeys;
import org.mfsha.node.key.ClusterKey;

/**
 * Performs the handshake of a TCP connection between agents. Both sides prove that they have the cluster key, and
 * derive keys for this connection only. Thread-safe.
 */
final class Handshake {
    private static final int MAGIC = 0x6d667354;
    private static final int VERSION = 3;
    private static final int MAX_NAME_BYTES = 32;
    private static final byte[] EMPTY = {};

    private final KeyRing keys;
    private final String self;
    private final SecureRandom random;

    Handshake(KeyRing keys, String self, SecureRandom random) {
        this.keys = keys;
        this.self = self;
        this.random = random;
    }

    /** Performs the client side of the handshake. */
    EncryptedChannel connect(Socket socket, String server, SocketTimeout timeout) throws IOException {
        DataInputStream in = input(socket);
        DataOutputStream out = output(socket);
        byte[] localNonce = nonce();
        out.writeInt(MAGIC);
        out.writeByte(VERSION);
        writeName(out, self);
        writeName(out, server);
        ClusterKey key = keys.forPeer(server);
        writeName(out, key.fingerprint());
        out.write(localNonce);
        out.flush();
        byte[] remoteNonce = new byte[StreamKeys.NONCE_BYTES];
        in.readFully(remoteNonce);
        StreamKeys derived = new StreamKeys(key, self, server, localNonce, remoteNonce);
        EncryptedChannel channel =
                new EncryptedChannel(in, out, derived.serverToClient(), derived.clientToServer(), timeout);
        channel.readReady();
        // Not flushed: the record is sent together with the request.
        channel.write(RecordType.READY, EMPTY, 0, 0);
        return channel;
    }

    /** Performs the server side of the handshake. Returns once the client is authenticated. */
    EncryptedChannel accept(Socket socket, SocketTimeout timeout) throws IOException {
        DataInputStream in = input(socket);
        DataOutputStream out = output(socket);
        if (in.readInt() != MAGIC || in.readUnsignedByte() != VERSION) {
            throw new ProtocolException(
                    "invalid handshake: the peer is not an mfsha agent, or runs an incompatible version");
        }
        String client = readName(in);
        String server = readName(in);
        if (!server.equals(self)) {
            throw new ProtocolException("the connection is intended for node " + server + ", but this node is " + self);
        }
        // With an unknown fingerprint, continue with any key: the client then reports that the keys differ.
        ClusterKey key = keys.byFingerprint(readName(in)).orElse(keys.all().getFirst());
        byte[] remoteNonce = new byte[StreamKeys.NONCE_BYTES];
        in.readFully(remoteNonce);
        byte[] localNonce = nonce();
        StreamKeys derived = new StreamKeys(key, client, server, remoteNonce, localNonce);
        EncryptedChannel channel =
                new EncryptedChannel(in, out, derived.clientToServer(), derived.serverToClient(), timeout);
        out.write(localNonce);
        channel.write(RecordType.READY, EMPTY, 0, 0);
        channel.flush();
        channel.readReady();
        return channel;
    }

    private byte[] nonce() {
        byte[] nonce = new byte[StreamKeys.NONCE_BYTES];
        random.nextBytes(nonce);
        return nonce;
    }

    private static DataInputStream input(Socket socket) throws IOException {
        return new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1024));
    }

    private static DataOutputStream output(Socket socket) throws IOException {
        return new DataOutputStream(new BufferedOutputStream(socket.getOutputStream(), 1024));
    }

    private static void writeName(DataOutputStream out, String name) throws IOException {
        byte[] bytes = name.getBytes(StandardCharsets.US_ASCII);
        out.writeByte(bytes.length);
        out.write(bytes);
    }

    private static String readName(DataInputStream in) throws IOException {
        int length = in.readUnsignedByte();
        if (length < 1 || length > MAX_NAME_BYTES) {
            throw new ProtocolException("invalid node name length in handshake: " + length + " bytes");
        }
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        for (byte letter : bytes) {
            if (letter <= ' ' || letter > '~') {
                throw new ProtocolException("the node name in the handshake contains unprintable characters");
            }
        }
        return new String(bytes, StandardCharsets.US_ASCII);
    }
}

package org.mfsha.agent.network.transport;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.agent.network.crypto.RecordCipher;
import org.mfsha.agent.network.crypto.StreamKeys;
import org.mfsha.node.key.ClusterKey;
import org.mfsha.node.workers.Workers;

/** Fuzzes the TCP connections between agents: the handshake with any host, and the records of an authenticated peer. */
public final class StreamFuzzer {
    private static final ClusterKey KEY = new ClusterKey(new byte[32]);
    private static final Handshake HANDSHAKE = new Handshake(KeyRing.of(KEY), "m1", new SecureRandom());
    private static final SocketTimeout NO_TIMEOUT = noTimeout();

    private StreamFuzzer() {}

    private static SocketTimeout noTimeout() {
        try {
            return new SocketTimeout(new Socket(), Duration.ofDays(1), Workers.scheduler("timeout"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static void fuzzerTestOneInput(byte[] input) throws IOException {
        assertThatThrownBy(() -> HANDSHAKE.accept(receiving(input), NO_TIMEOUT)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> HANDSHAKE.connect(receiving(input), "m2", NO_TIMEOUT))
                .isInstanceOf(IOException.class);

        var keys = new StreamKeys(KEY, "m2", "m1", new byte[StreamKeys.NONCE_BYTES], new byte[StreamKeys.NONCE_BYTES]);
        var channel = new EncryptedChannel(
                new DataInputStream(new ByteArrayInputStream(encryptRecords(input, keys.clientToServer()))),
                new DataOutputStream(OutputStream.nullOutputStream()),
                keys.clientToServer(),
                keys.serverToClient(),
                NO_TIMEOUT);
        try {
            new RecordInput(channel, 1000).readAllBytes();
        } catch (IOException _) {
            // Invalid input.
        }
    }

    /** Treats the input as a sequence of plaintext records, each preceded by its length in one byte. */
    private static byte[] encryptRecords(byte[] input, RecordCipher cipher) throws IOException {
        var stream = new ByteArrayOutputStream();
        var records = new ByteArrayInputStream(input);
        for (int length = records.read(); length >= 0; length = records.read()) {
            byte[] plaintext = records.readNBytes(length);
            byte[] header = ByteBuffer.allocate(4)
                    .putInt(plaintext.length + RecordCipher.OVERHEAD_BYTES)
                    .array();
            stream.write(header);
            stream.write(cipher.encrypt(header, plaintext, 0, plaintext.length));
        }
        return stream.toByteArray();
    }

    private static Socket receiving(byte[] input) {
        return new Socket() {
            @Override
            public InputStream getInputStream() {
                return new ByteArrayInputStream(input);
            }

            @Override
            public OutputStream getOutputStream() {
                return OutputStream.nullOutputStream();
            }
        };
    }
}

package org.mfsha.agent.network.transport;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.mfsha.agent.network.crypto.RecordCipher;

/**
 * Exchanges encrypted records over one TCP connection. A record is an authenticated 32-bit length, followed by the
 * encrypted type (8 bits) and content. Not thread-safe.
 */
final class EncryptedChannel {
    static final int MAX_CONTENT_BYTES = 16 * 1024;
    static final int MAX_REQUEST_CHARS = 128;
    static final int MAX_ERROR_CHARS = 512;

    private static final int MIN_CIPHERTEXT_BYTES = 1 + RecordCipher.OVERHEAD_BYTES;

    /** A decrypted record. */
    @SuppressWarnings("ArrayRecordComponent")
    record Content(RecordType type, byte[] bytes) {
        String text() {
            return new String(bytes, StandardCharsets.UTF_8);
        }
    }

    private final DataInputStream in;
    private final DataOutputStream out;
    private final RecordCipher readCipher;
    private final RecordCipher writeCipher;
    private final SocketTimeout timeout;

    EncryptedChannel(
            DataInputStream in,
            DataOutputStream out,
            RecordCipher readCipher,
            RecordCipher writeCipher,
            SocketTimeout timeout) {
        this.in = in;
        this.out = out;
        this.readCipher = readCipher;
        this.writeCipher = writeCipher;
        this.timeout = timeout;
    }

    void write(RecordType type, byte[] bytes, int offset, int length) throws IOException {
        byte[] plaintext = new byte[1 + length];
        plaintext[0] = type.code();
        System.arraycopy(bytes, offset, plaintext, 1, length);
        byte[] header = lengthBytes(plaintext.length + RecordCipher.OVERHEAD_BYTES);
        out.write(header);
        out.write(writeCipher.encrypt(header, plaintext, 0, plaintext.length));
        timeout.recordProgress();
    }

    void write(RecordType type, String text, int maxChars) throws IOException {
        byte[] bytes = text.substring(0, Math.min(text.length(), maxChars)).getBytes(StandardCharsets.UTF_8);
        write(type, bytes, 0, bytes.length);
    }

    void flush() throws IOException {
        out.flush();
    }

    /** Reads the next record, which may contain at most 16 KiB. */
    Content read() throws IOException {
        return read(MAX_CONTENT_BYTES);
    }

    /**
     * Reads the READY record with which the peer proves that it has the cluster key. Rejects any other record, and
     * reads at most 21 bytes.
     */
    void readReady() throws IOException {
        if (read(0).type() != RecordType.READY) {
            throw new ProtocolException("invalid handshake: the first record is not READY");
        }
    }

    private Content read(int maxContent) throws IOException {
        int length = readLength();
        if (length < MIN_CIPHERTEXT_BYTES || length > MIN_CIPHERTEXT_BYTES + maxContent) {
            throw new ProtocolException("invalid record length: " + length + " bytes");
        }
        byte[] ciphertext = new byte[length];
        in.readFully(ciphertext);
        byte[] plaintext = readCipher
                .decrypt(lengthBytes(length), ciphertext)
                .orElseThrow(() -> new ProtocolException("could not decrypt a record: the peer has a different "
                        + "cluster key, or the data was modified in transit"));
        RecordType type = RecordType.of(plaintext[0])
                .orElseThrow(() -> new ProtocolException("unknown record type " + plaintext[0]));
        timeout.recordProgress();
        return new Content(type, Arrays.copyOfRange(plaintext, 1, plaintext.length));
    }

    private int readLength() throws IOException {
        try {
            return in.readInt();
        } catch (EOFException e) {
            throw new EOFException("the connection was closed unexpectedly");
        }
    }

    private static byte[] lengthBytes(int length) {
        return ByteBuffer.allocate(4).putInt(length).array();
    }
}

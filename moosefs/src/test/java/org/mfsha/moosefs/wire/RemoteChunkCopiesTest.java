package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.zip.CRC32;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The chunkserver has one copy with one block. Its table also has a checksum for a lost second block. */
final class RemoteChunkCopiesTest {
    private static final long CHUNK = 7;
    private static final int BLOCK = RemoteChunkCopies.BLOCK_BYTES;

    private volatile int failure;
    private volatile int checksumError;
    private volatile byte[] block = filled(1);

    @AutoClose
    private final FakeMaster chunkserver = new FakeMaster(this::serve);

    @AutoClose
    private final ChunkserverProbe probe = ChunkserverProbe.connect(chunkserver.address());

    private final ChunkCopies copies = probe.copies();

    RemoteChunkCopiesTest() throws IOException {}

    @Test
    void findsVersionOfExistingCopy() throws IOException {
        probe.ping(Duration.ofSeconds(30));
        assertThat(copies.version(CHUNK)).hasValue(300);
        assertThat(copies.version(CHUNK + 1)).isEmpty();
    }

    @Test
    void blocksBeyondTheEndCountAsZeros() throws IOException {
        assertThat(copies.checksums(CHUNK, 300).orElseThrow())
                .startsWith(checksum(filled(1)), checksum(filled(0)), checksum(filled(0)));
        assertThat(copies.checksums(CHUNK, 299)).isEmpty();
    }

    @Test
    void writesOnlyToTheGivenVersion() throws IOException {
        copies.write(CHUNK, 300, 0, filled(2));
        assertThat(copies.read(CHUNK, 300, 0)).isEqualTo(filled(2));
        assertThatThrownBy(() -> copies.write(CHUNK, 299, 0, filled(3))).hasMessageContaining("status 19");
    }

    @Test
    void rejectsBlockWithWrongChecksum() {
        checksumError = 1;
        assertThatThrownBy(() -> copies.read(CHUNK, 300, 0)).hasMessageContaining("wrong block");
    }

    @Test
    void damagedCopyIsAbsentButBusyOneIsNot() throws IOException {
        failure = 22;
        assertThat(copies.version(CHUNK)).isEmpty();
        failure = 16;
        assertThatThrownBy(() -> copies.version(CHUNK)).hasMessageContaining("too busy");
    }

    private void serve(DataInputStream in, DataOutputStream out) throws IOException {
        while (true) {
            int type = in.readInt();
            ByteBuffer request = ByteBuffer.wrap(in.readNBytes(in.readInt()));
            if (type == Packet.GET_VERSION) {
                send(out, Packet.VERSION, ByteBuffer.allocate(0));
                continue;
            }
            if (type != 213 && in.available() > 0) {
                return; // Concurrent queries can crash a real chunkserver.
            }
            long chunk = request.getLong();
            int asked = request.getInt();
            byte status = (byte) (chunk != CHUNK ? 13 : asked != 0 && asked != 300 ? 19 : failure);
            ByteBuffer reply = ByteBuffer.allocate(BLOCK + 20).putLong(chunk);
            switch (type) {
                case 250 ->
                    send(out, 251, reply.putInt(asked).putShort((short) 1).put(status));
                case 302 ->
                    send(
                            out,
                            303,
                            status != 0
                                    ? reply.putInt(asked).put(status)
                                    : reply.putInt(asked)
                                            .putInt(checksum(block))
                                            .putInt(5)
                                            .position(12 + 4096));
                case 200 -> {
                    send(
                            out,
                            202,
                            reply.putInt(0)
                                    .putInt(BLOCK)
                                    .putInt(checksum(block) + checksumError)
                                    .put(block));
                    send(out, 201, reply.position(Long.BYTES).put(status));
                }
                case 210 -> send(out, 211, reply.putInt(0).put(status));
                case 212 -> {
                    block = Arrays.copyOfRange(request.array(), 24, request.limit());
                    send(out, 211, reply.putInt(asked).put((byte) (request.getInt(20) == checksum(block) ? 0 : 29)));
                }
                default -> {}
            }
        }
    }

    private static void send(DataOutputStream out, int type, ByteBuffer payload) throws IOException {
        int length = payload.position();
        out.write(ByteBuffer.allocate(8 + length)
                .putInt(type)
                .putInt(length)
                .put(payload.slice(0, length))
                .array());
    }

    private static byte[] filled(int value) {
        byte[] bytes = new byte[BLOCK];
        Arrays.fill(bytes, (byte) value);
        return bytes;
    }

    private static int checksum(byte[] bytes) {
        var checksum = new CRC32();
        checksum.update(bytes);
        return (int) checksum.getValue();
    }
}

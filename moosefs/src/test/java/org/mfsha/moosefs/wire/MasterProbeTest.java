package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;

class MasterProbeTest {
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(10);

    @Test
    void decodesConnectionAndMaintenanceStateOfChunkservers() throws Exception {
        assertDecodesChunkserverList(new MooseVersion(3, 0, 117), 0);
        assertDecodesChunkserverList(new MooseVersion(4, 59, 2), 4);
    }

    private static void assertDecodesChunkserverList(MooseVersion master, int secondAddressBytes) throws Exception {
        byte[] list = ByteBuffer.allocate(3 * (69 + secondAddressBytes))
                .put(server(master.toWire(), 1, secondAddressBytes))
                .put(server(0x01000000, 2, secondAddressBytes))
                .put(server(0x03000000, 3, secondAddressBytes))
                .array();
        try (FakeMaster fake = masterReplying(master, Packet.CSERV_LIST_REPLY, list);
                MasterProbe probe = MasterProbe.connect(fake.address(), LONG_TIMEOUT)) {
            ChunkserverList servers = probe.chunkservers();
            MooseVersion none = new MooseVersion(0, 0, 0);
            assertThat(servers.servers())
                    .containsExactly(
                            new ChunkserverList.Chunkserver(
                                    "10.0.0.1", 9422, master, true, false, Disks.REGULAR, 0, false, 1 << 30, 1 << 20),
                            new ChunkserverList.Chunkserver("10.0.0.2", 9422, none, false, false, Disks.NONE),
                            new ChunkserverList.Chunkserver("10.0.0.3", 9422, none, false, true, Disks.NONE));
            assertThat(servers.allConnected()).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 0, REGULAR", "1, 1, 0, REGULAR", "1, 1, 1, SOME_MARKED", "0, 1, 0, ALL_MARKED", "0, 0, 0, NONE"})
    void decodesKindsOfDisksAndLabels(long regularSpace, long markedSpace, int markedChunks, Disks expected)
            throws Exception {
        var master = new MooseVersion(4, 59, 2);
        byte[] list = ByteBuffer.wrap(server(master.toWire(), 1, 4))
                .putLong(24, regularSpace)
                .putLong(44, markedSpace)
                .putInt(52, markedChunks)
                .putInt(68, markedChunks) // the labels
                .array();
        try (FakeMaster fake = masterReplying(master, Packet.CSERV_LIST_REPLY, list);
                MasterProbe probe = MasterProbe.connect(fake.address(), LONG_TIMEOUT)) {
            ChunkserverList decoded = probe.chunkservers();
            assertThat(decoded.servers().getFirst().disks()).isEqualTo(expected);
            assertThat(decoded.servers().getFirst().labels()).isEqualTo(markedChunks);
            assertThat(decoded.servers().getFirst().totalBytes()).isEqualTo(regularSpace);
        }
    }

    @Test
    void rejectsChunkserverListWithInvalidLengthAndRemainsUsable() throws Exception {
        try (FakeMaster master = new FakeMaster((in, out) -> {
                    replyWithVersion(in, out, new MooseVersion(7, 0, 0));
                    FakeMaster.readPacket(in);
                    FakeMaster.writePacket(out, Packet.CSERV_LIST_REPLY, new byte[3 * 101]);
                    FakeMaster.readPacket(in);
                    FakeMaster.writePacket(out, Packet.CHUNKS_MATRIX_REPLY, new byte[1 + 484]);
                    Thread.sleep(LONG_TIMEOUT);
                });
                MasterProbe probe = MasterProbe.connect(master.address(), LONG_TIMEOUT)) {
            assertThatThrownBy(probe::chunkservers)
                    .isInstanceOf(ProtocolException.class)
                    .hasMessageContaining("payload length 303");
            assertThat(probe.chunkProgress().expectedCopies()).isZero();
        }
    }

    /** MooseFS 3.0.117 sends two tables and 4.59.2 sends eight. Future versions may send more. */
    @ParameterizedTest
    @ValueSource(ints = {2, 8, 20})
    void countsCopiesOnlyOfChunksReferencedByFiles(int tables) throws Exception {
        ByteBuffer matrix = ByteBuffer.allocate(1 + tables * 484).put((byte) 2);
        matrix.putInt(1 + 4 * (0 * 11 + 0), 100); // goal 0: not referenced by any file
        matrix.putInt(1 + 4 * (2 * 11 + 0), 3);
        matrix.putInt(1 + 4 * (3 * 11 + 0), 4);
        matrix.putInt(1 + 4 * (1 * 11 + 1), 60); // goal 1, one copy
        matrix.putInt(1 + 4 * (2 * 11 + 1), 50); // goal 2, one copy
        matrix.putInt(485 + 4 * (2 * 11 + 0), 9); // second table
        matrix.putInt(1 + 4 * (2 * 11 + 3), 5); // more copies than the goal
        try (FakeMaster master = new FakeMaster((in, out) -> {
                    FakeMaster.writePacket(out, Packet.CHUNKS_MATRIX_REPLY, matrix.array());
                    Thread.sleep(LONG_TIMEOUT);
                });
                MasterProbe probe = MasterProbe.connect(master.address(), LONG_TIMEOUT)) {
            assertThat(probe.chunkProgress())
                    .isEqualTo(new ChunkProgress(
                            60 + 50 + 10, 6 + 12 + 60 + 100 + 10, 50, 3 + 4, true, false, 3, 3, 1, 122, 60));
        }
    }

    @Test
    void decodesMetadataVersionFromKnownAndLongerInfoReplies() throws Exception {
        assertThat(infoOf(info(new MooseVersion(3, 0, 117), 149, 121)))
                .isEqualTo(new MasterInfo(new MooseVersion(3, 0, 117), 4711, true, 1L << 40));
        assertThat(infoOf(info(new MooseVersion(4, 59, 2), 205, 125)))
                .isEqualTo(new MasterInfo(new MooseVersion(4, 59, 2), 4711, true, 1L << 40));
        assertThat(infoOf(info(new MooseVersion(5, 0, 1), 999, 125)))
                .isEqualTo(new MasterInfo(new MooseVersion(5, 0, 1), 4711, true, 1L << 40));
    }

    private static byte[] info(MooseVersion master, int bytes, int metaVersionOffset) {
        return ByteBuffer.allocate(bytes)
                .putInt(master.toWire())
                .putLong(28, 1L << 40)
                .put(metaVersionOffset - 13, (byte) 2) // saved in the foreground
                .putLong(metaVersionOffset, 4711)
                .array();
    }

    private static MasterInfo infoOf(byte[] reply) throws Exception {
        try (FakeMaster master = masterReplying(Packet.INFO_REPLY, reply);
                MasterProbe probe = MasterProbe.connect(master.address(), LONG_TIMEOUT)) {
            return probe.info();
        }
    }

    @Test
    void rejectsTooShortInfoReply() throws Exception {
        assertThatThrownBy(() -> infoOf(new byte[68]))
                .isInstanceOf(ProtocolException.class)
                .hasMessageContaining("info from");
    }

    private static FakeMaster masterReplying(int type, byte[] payload) throws Exception {
        return new FakeMaster((in, out) -> {
            FakeMaster.readPacket(in);
            FakeMaster.writePacket(out, type, payload);
            Thread.sleep(LONG_TIMEOUT);
        });
    }

    /** Returns a master that replies to a version request first, and then sends the given reply. */
    private static FakeMaster masterReplying(MooseVersion version, int type, byte[] payload) throws Exception {
        return new FakeMaster((in, out) -> {
            replyWithVersion(in, out, version);
            FakeMaster.readPacket(in);
            FakeMaster.writePacket(out, type, payload);
            Thread.sleep(LONG_TIMEOUT);
        });
    }

    private static void replyWithVersion(DataInputStream in, DataOutputStream out, MooseVersion version)
            throws IOException {
        byte[] request = FakeMaster.readPacket(in);
        byte[] reply =
                ByteBuffer.allocate(8).put(request).putInt(version.toWire()).array();
        FakeMaster.writePacket(out, Packet.VERSION, reply);
    }

    private static byte[] server(int flagsAndVersion, int host, int secondAddressBytes) {
        return ByteBuffer.allocate(69 + secondAddressBytes)
                .putInt(flagsAndVersion)
                .putInt(0x0a000000 | host)
                .putShort(8 + secondAddressBytes, (short) 9422)
                .putLong(12 + secondAddressBytes, host == 1 ? 1 << 20 : 0) // used space
                .putLong(20 + secondAddressBytes, host == 1 ? 1 << 30 : 0) // total space
                .array();
    }
}

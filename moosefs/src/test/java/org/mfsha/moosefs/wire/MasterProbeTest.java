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
import org.junit.jupiter.params.provider.ValueSource;

class MasterProbeTest {
    private static final Duration LONG = Duration.ofSeconds(10);

    @Test
    void chunkserversTellWhetherTheyAreConnectedOrInMaintenance() throws Exception {
        assertTellsChunkservers(new MooseVersion(3, 0, 117), 0);
        assertTellsChunkservers(new MooseVersion(4, 59, 2), 4);
    }

    private static void assertTellsChunkservers(MooseVersion master, int secondAddressBytes) throws Exception {
        byte[] list = ByteBuffer.allocate(3 * (69 + secondAddressBytes))
                .put(server(master.toWire(), 1, secondAddressBytes))
                .put(server(0x01000000, 2, secondAddressBytes))
                .put(server(0x03000000, 3, secondAddressBytes))
                .array();
        try (FakeMaster fake = answering(master, Packet.CSERV_LIST_REPLY, list);
                MasterProbe probe = MasterProbe.connect(fake.address(), LONG)) {
            ChunkserverList servers = probe.chunkservers();
            MooseVersion none = new MooseVersion(0, 0, 0);
            assertThat(servers.servers())
                    .containsExactly(
                            new ChunkserverList.Chunkserver("10.0.0.1", master, true, false),
                            new ChunkserverList.Chunkserver("10.0.0.2", none, false, false),
                            new ChunkserverList.Chunkserver("10.0.0.3", none, false, true));
            assertThat(servers.allConnected()).isFalse();
        }
    }

    @Test
    void aListThatIsNotAMultipleOfItsEntriesIsRefusedAndOtherQuestionsAreAnswered() throws Exception {
        try (FakeMaster master = new FakeMaster((in, out) -> {
                    answerVersion(in, out, new MooseVersion(7, 0, 0));
                    FakeMaster.take(in);
                    FakeMaster.packet(out, Packet.CSERV_LIST_REPLY, new byte[3 * 101]);
                    FakeMaster.take(in);
                    FakeMaster.packet(out, Packet.CHUNKS_MATRIX_REPLY, new byte[1 + 484]);
                    Thread.sleep(LONG);
                });
                MasterProbe probe = MasterProbe.connect(master.address(), LONG)) {
            assertThatThrownBy(probe::chunkservers)
                    .isInstanceOf(ProtocolException.class)
                    .hasMessageContaining("303 bytes");
            assertThat(probe.chunkProgress().expectedCopies()).isZero();
        }
    }

    /** 3.0.117 sends two tables, 4.59.2 eight, and some day there may be more. */
    @ParameterizedTest
    @ValueSource(ints = {2, 8, 20})
    void countsCopiesOfTheChunksThatFilesNeed(int tables) throws Exception {
        ByteBuffer matrix = ByteBuffer.allocate(1 + tables * 484).put((byte) 2);
        matrix.putInt(1 + 4 * (0 * 11 + 0), 100); // no file needs them
        matrix.putInt(1 + 4 * (2 * 11 + 0), 3);
        matrix.putInt(1 + 4 * (3 * 11 + 0), 4);
        matrix.putInt(1 + 4 * (1 * 11 + 1), 60); // one copy of one
        matrix.putInt(1 + 4 * (2 * 11 + 1), 50); // one copy of two
        matrix.putInt(485 + 4 * (2 * 11 + 0), 9); // the other table
        matrix.putInt(1 + 4 * (2 * 11 + 3), 5); // more copies than the goal
        try (FakeMaster master = new FakeMaster((in, out) -> {
                    FakeMaster.packet(out, Packet.CHUNKS_MATRIX_REPLY, matrix.array());
                    Thread.sleep(LONG);
                });
                MasterProbe probe = MasterProbe.connect(master.address(), LONG)) {
            assertThat(probe.chunkProgress())
                    .isEqualTo(new ChunkProgress(60 + 50 + 10, 6 + 12 + 60 + 100 + 10, 50, true));
        }
    }

    @Test
    void theMetadataVersionIsFoundInEachLayoutAndInLongerOnes() throws Exception {
        assertThat(infoOf(info(new MooseVersion(3, 0, 117), 149, 121)))
                .isEqualTo(new MasterInfo(new MooseVersion(3, 0, 117), 4711, true));
        assertThat(infoOf(info(new MooseVersion(4, 59, 2), 205, 125)))
                .isEqualTo(new MasterInfo(new MooseVersion(4, 59, 2), 4711, true));
        assertThat(infoOf(info(new MooseVersion(5, 0, 1), 999, 125)))
                .isEqualTo(new MasterInfo(new MooseVersion(5, 0, 1), 4711, true));
    }

    private static byte[] info(MooseVersion master, int bytes, int metaVersionAt) {
        return ByteBuffer.allocate(bytes)
                .putInt(master.toWire())
                .put(metaVersionAt - 13, (byte) 2) // saved in the foreground
                .putLong(metaVersionAt, 4711)
                .array();
    }

    private static MasterInfo infoOf(byte[] answer) throws Exception {
        try (FakeMaster master = answering(Packet.INFO_REPLY, answer);
                MasterProbe probe = MasterProbe.connect(master.address(), LONG)) {
            return probe.info();
        }
    }

    @Test
    void anInfoThatIsTooShortIsRefused() throws Exception {
        assertThatThrownBy(() -> infoOf(new byte[68]))
                .isInstanceOf(ProtocolException.class)
                .hasMessageContaining("info from");
    }

    private static FakeMaster answering(int type, byte[] payload) throws Exception {
        return new FakeMaster((in, out) -> {
            FakeMaster.take(in);
            FakeMaster.packet(out, type, payload);
            Thread.sleep(LONG);
        });
    }

    /** Tells its version first. */
    private static FakeMaster answering(MooseVersion version, int type, byte[] payload) throws Exception {
        return new FakeMaster((in, out) -> {
            answerVersion(in, out, version);
            FakeMaster.take(in);
            FakeMaster.packet(out, type, payload);
            Thread.sleep(LONG);
        });
    }

    private static void answerVersion(DataInputStream in, DataOutputStream out, MooseVersion version)
            throws IOException {
        byte[] question = FakeMaster.take(in);
        byte[] answer =
                ByteBuffer.allocate(8).put(question).putInt(version.toWire()).array();
        FakeMaster.packet(out, Packet.VERSION, answer);
    }

    private static byte[] server(int flagsAndVersion, int host, int secondAddressBytes) {
        return ByteBuffer.allocate(69 + secondAddressBytes)
                .putInt(flagsAndVersion)
                .putInt(0x0a000000 | host)
                .array();
    }
}

package org.mfsha.moosefs.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.clients.ClosedSessions;
import org.mfsha.moosefs.takeover.replay.CheckpointRepair;
import org.mfsha.moosefs.takeover.replay.ReplayFilter;
import org.mfsha.moosefs.testing.RealMaster;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;

/** Shows that single packets make a real mfsmaster write files that it cannot load, and that mfsha can. */
@Tag("moosefs")
final class UntrustedClientsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final byte[] BLOB =
            "DjI1GAQDULI5d2YjA26ypc3ovkhjvhciTQVx3CS4nYgtBoUcsljiVpsErJENHaw0".getBytes(StandardCharsets.US_ASCII);
    private static final int SET = 1;
    private static final int UNKNOWN_COMMAND = 9;

    @TempDir
    private Path directory;

    private static Packet openFiles(int... inodes) {
        ByteBuffer payload = ByteBuffer.allocate(Integer.BYTES * inodes.length);
        payload.asIntBuffer().put(inodes);
        return new Packet(700, payload.array());
    }

    /** {@code id:32 inode:32 request:32 owner:64 pid:32 command:8 type:8 start:64 end:64}, for a write lock. */
    private static Packet posixLock(int inode, int command, long start, long end) {
        return new Packet(
                494,
                ByteBuffer.allocate(42)
                        .putInt(1)
                        .putInt(inode)
                        .putInt(1)
                        .putLong(7)
                        .putInt(3)
                        .put((byte) command)
                        .put((byte) 2)
                        .putLong(start)
                        .putLong(end)
                        .array());
    }

    static Stream<Arguments> unloadable() {
        return Stream.of(
                Arguments.of("lock on a closed file", List.of(posixLock(5, UNKNOWN_COMMAND, 0, 9))),
                Arguments.of("lock on inode 0", List.of(posixLock(0, UNKNOWN_COMMAND, 0, 9))),
                Arguments.of("reversed range", List.of(openFiles(5), posixLock(5, SET, 0, 100), reversedUnlock())));
    }

    private static Packet reversedUnlock() {
        Packet unlock = posixLock(5, SET, 50, 20);
        unlock.payload()[25] = 0;
        return unlock;
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("unloadable")
    void repairMakesACheckpointLoadable(String name, List<Packet> requests) throws Exception {
        Path data;
        try (RealMaster master = RealMaster.startFresh(directory)) {
            send(master, requests);
            master.stop();
            data = master.data();
        }
        assertThatThrownBy(() -> RealMaster.startOn(directory, data).close()).hasMessageContaining("posix_locks");

        assertThat(CheckpointRepair.apply(data.resolve("metadata.mfs"))).containsExactly("PLCK");

        assertThat(CheckpointRepair.apply(data.resolve("metadata.mfs"))).isEmpty();
        RealMaster.startOn(directory, data).close();
    }

    @Test
    void filterMakesARepeatedOpenFileReplayableAlsoAfterACheckpointWithIt() throws Exception {
        try (RealMaster master = RealMaster.startFresh(directory)) {
            int session = send(master, List.of(openFiles(5, 5)));
            master.stop();
            master.start();
            resume(master, session, List.of(openFiles(6, 6), openFiles()));
            master.kill();
            assertThatThrownBy(master::start).hasMessageContaining("ACQUIRE");
            Path checkpoint = master.data().resolve("metadata.mfs.back");

            assertThat(CheckpointRepair.apply(checkpoint)).containsExactly("OPEN");
            ReplayFilter.from(MetadataFile.open(checkpoint), _ -> false)
                    .applyTo(master.data().resolve("changelog.0.mfs"), _ -> {});

            master.start();
        }
    }

    @Test
    void closedSessionKeepsItsOpenFilesAndLocksUntilTheChangelogDeletesIt() throws Exception {
        try (RealMaster master = RealMaster.startFresh(directory)) {
            int session = send(master, List.of());
            var close = new Packet(
                    400,
                    ByteBuffer.allocate(69)
                            .put(BLOB)
                            .put((byte) 6)
                            .putInt(session)
                            .array());
            assertThatThrownBy(() -> resume(master, session, List.of(openFiles(5), posixLock(5, SET, 0, 9), close)))
                    .isInstanceOf(IOException.class);
            master.stop();
            assertThatThrownBy(master::start).hasMessageContaining("lock on closed file");
            Path checkpoint = master.data().resolve("metadata.mfs");

            assertThat(CheckpointRepair.apply(checkpoint)).containsExactly("SESS");

            MetadataFile repaired = MetadataFile.open(checkpoint);
            assertThat(ClosedSessions.findUnmatched(repaired, repaired)).containsExactly((long) session);
            Files.write(
                    master.data().resolve("changelog.0.mfs"),
                    List.of(
                            repaired.version() + ": 1|RELEASE(" + session + ",5)",
                            (repaired.version() + 1) + ": 1|SESDEL(" + session + ")"));
            master.start();
        }
    }

    private static int send(RealMaster master, List<Packet> requests) throws IOException {
        return resume(master, 0, requests);
    }

    /** Registers a session, or changes the given one, and returns its id when the requests have been processed. */
    private static int resume(RealMaster master, int session, List<Packet> requests) throws IOException {
        try (PacketChannel channel = PacketChannel.connect(master.clients(), TIMEOUT, 1 << 20)) {
            // code:8 version:32 mount point, path, session:32
            channel.send(new Packet(
                    400,
                    ByteBuffer.allocate(81)
                            .put(BLOB)
                            .put((byte) 2)
                            .putInt(0x043b04)
                            .putInt(0)
                            .putInt(0)
                            .putInt(session)
                            .array()));
            int id = ByteBuffer.wrap(channel.expect(401, TIMEOUT).payload()).getInt(4);
            for (Packet request : requests) {
                channel.send(request);
            }
            channel.send(new Packet(Packet.GET_VERSION, new byte[4]));
            while (channel.receive(TIMEOUT).orElseThrow().type() != Packet.VERSION) {
                // The reply to a request.
            }
            return id;
        }
    }
}

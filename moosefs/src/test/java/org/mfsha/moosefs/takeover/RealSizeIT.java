package org.mfsha.moosefs.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.testing.RealMaster;
import org.mfsha.moosefs.testing.SampleFileSystem;

/** Checks with an unmodified mfsmaster that a checkpoint is required exactly when it changes a real size. */
@Tag("moosefs")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RealSizeIT {
    private static final int QUOTA_INFO = 518;

    private boolean isVersion4;
    private Path checkpoint;

    @TempDir
    Path directory;

    private record Result(long replayedSize, long reloadedSize, OptionalLong required, long nextVersion) {}

    /** Puts the only file under the only quota into a class with three copies. */
    @BeforeAll
    void createCheckpoint(@TempDir Path home) throws Exception {
        SampleFileSystem sample = SampleFileSystem.create(home);
        isVersion4 = sample.checkpoint().section("PATT").isPresent();
        sample.replay(
                "base",
                sample.entriesWith(
                        modifyClass(3, 0, 0),
                        "SETSCLASS(3,0,1," + (isVersion4 ? 5 : 10) + ",0):1,0,0",
                        "QUOTA(2,0,128,0,0,0,0,0,0,0,0,1000000000,0)"));
        checkpoint = home.resolve("base/metadata.mfs");
    }

    @Test
    void requiresCheckpointAfterNumberOfCopiesHasChanged() throws Exception {
        Result result = replay(modifyClass(2, 0, 0));

        assertThat(result.replayedSize).isPositive().isEqualTo(result.reloadedSize / 2 * 3);
        assertThat(result.required).hasValue(result.nextVersion);
    }

    @Test
    void requiresNoCheckpointAfterOtherChangeOfClass() throws Exception {
        Result result = replay(modifyClass(3, 0, 1));

        assertThat(result.replayedSize).isPositive().isEqualTo(result.reloadedSize);
        assertThat(result.required).isEmpty();
    }

    @Test
    void requiresCheckpointAfterFileHasReturnedToArchive() throws Exception {
        assumeTrue(isVersion4, "MooseFS 3 counts the larger number of copies");
        Result result = replay(modifyClass(3, 1, 0), "ARCHCHG(3,0,0):0,2,0", "AUTOARCH(3,4294967295,0):2,0");

        assertThat(result.replayedSize).isPositive().isEqualTo(result.reloadedSize * 3);
        assertThat(result.required).hasValue(result.nextVersion);
    }

    private String modifyClass(int copies, int archivedCopies, int adminOnly) {
        return isVersion4
                ? "SCSET(scA,0,1,,0,0,C(0:0:0),K(%d:0:255),A(%d:0:0:255),T(0:0:0:255),1,(1:24:0),0,%d,%s):5"
                        .formatted(copies, archivedCopies, adminOnly, "FF" + ",FF".repeat(copies + archivedCopies - 1))
                : "SCSET(scA,0,W1,K%d,A1,1,0,%d%s):10".formatted(copies, adminOnly, ",0".repeat(4 * (copies + 2)));
    }

    private Result replay(String... operations) throws Exception {
        Path data = Files.createDirectory(directory.resolve("data"));
        MetadataFile base = MetadataFile.open(Files.copy(checkpoint, data.resolve(ReplicaDir.CHECKPOINT_NAME)));
        try (TakeoverEntries planner = TakeoverEntries.from(base, SampleFileSystem.NOW)) {
            try (ChangelogFile changelog =
                    ChangelogFile.open(data.resolve(ReplicaDir.CHANGELOG_NAME), base.version())) {
                for (String operation : operations) {
                    var entry = new ChangelogEntry(planner.nextVersion(), SampleFileSystem.NOW + "|" + operation);
                    changelog.append(entry);
                    planner.accept(entry);
                }
            }
            assertThat(planner.unrecognized()).isEmpty();
            try (RealMaster master = RealMaster.startOn(directory.resolve("home"), data)) {
                long replayed = realSize(master);
                master.stop();
                master.start();
                return new Result(replayed, realSize(master), planner.checkpointForRealSizes(), planner.nextVersion());
            }
        }
    }

    /** Returns the current real size, which is the last field in the list of quotas (filesystem.c, fs_getquotainfo). */
    private static long realSize(RealMaster master) throws IOException {
        try (var socket = new Socket()) {
            socket.connect(master.clients());
            socket.setSoTimeout(10_000);
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(8).putInt(QUOTA_INFO).array());
            var in = new DataInputStream(socket.getInputStream());
            while (true) {
                int type = in.readInt();
                byte[] payload = in.readNBytes(in.readInt());
                if (type == QUOTA_INFO + 1) {
                    return ByteBuffer.wrap(payload).getLong(payload.length - Long.BYTES);
                }
            }
        }
    }
}

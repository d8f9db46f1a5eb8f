package org.mfsha.moosefs.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.SessionTracker;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.takeover.replay.CheckpointRepair;
import org.mfsha.moosefs.takeover.replay.ReplayFilter;
import org.mfsha.moosefs.testing.TestMetadataFiles;

/** Checks the memory budget of docs/internals/rare-cases.md in a JVM with the agent's heap. */
class HeapBudgetTest {
    private static final int OPEN_FILES = 5_000_000;
    private static final int MOUNTS = 1_000;
    private static final long NOW = 1_000;

    /** The other rows of the budget: the index, append reservations, the recovery, and the idle agent. */
    private static final int RESERVED_MIB = 18 + 64 + 72 + 8;

    @Test
    void twoReplicasTrackFiveMillionOpenFilesAndSurviveExceedingAllLimits(@TempDir Path directory) throws Exception {
        ByteBuffer open = ByteBuffer.allocate((OPEN_FILES + 1) * Long.BYTES);
        for (int inode = 1; inode <= OPEN_FILES; inode++) {
            open.putInt(1 + (inode - 1) / (OPEN_FILES / MOUNTS)).putInt(inode);
        }
        Path checkpoint = TestMetadataFiles.write(
                directory.resolve("saved"),
                1,
                1,
                Map.of(
                        "SESS 1.5",
                        TestMetadataFiles.sessions(
                                IntStream.rangeClosed(1, MOUNTS).toArray()),
                        "OPEN 1.0",
                        open.array()));
        List<String> command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
        Pattern.compile("-Xmx\\w+|-Xmn\\w+|-XX:\\+Use\\w+|-XX:Tiered\\S+")
                .matcher(Files.readString(Path.of(System.getProperty("mfsha.root"), "bin/mfsha")))
                .results()
                .map(MatchResult::group)
                .forEach(command::add);
        assertThat(command).anyMatch(option -> option.startsWith("-Xmx"));
        command.addAll(
                List.of("-cp", System.getProperty("java.class.path"), Replica.class.getName(), checkpoint.toString()));
        Path output = directory.resolve("output");

        Process jvm = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(jvm.waitFor(5, TimeUnit.MINUTES)).isTrue();
            assertThat(jvm.exitValue()).as(Files.readString(output)).isZero();
        } finally {
            jvm.destroyForcibly();
        }
    }

    /** The state that a standby keeps in memory. */
    record Replica(TakeoverEntries entries, ReplayFilter filter) {
        public static void main(String[] arguments) throws IOException {
            byte[] reserved = new byte[RESERVED_MIB << 20];
            MetadataFile checkpoint = MetadataFile.open(Path.of(arguments[0]));
            Replica current = filled(checkpoint);
            Replica renewed = filled(checkpoint);

            try {
                assertThat(current.inherited().sessions()).hasSize(SessionTracker.MAX_SESSIONS);
                assertThat(current.inherited().isOpen(1, OPEN_FILES)).isTrue();
            } finally {
                Reference.reachabilityFence(renewed);
                Reference.reachabilityFence(reserved);
            }
        }

        private static Replica filled(MetadataFile checkpoint) throws IOException {
            assertThat(CheckpointRepair.apply(checkpoint.path())).isEmpty();
            TakeoverEntries entries = TakeoverEntries.from(checkpoint, NOW);
            var replica = new Replica(entries, entries.newFilter(checkpoint, _ -> false));
            assertThat(replica.inherited().openers(OPEN_FILES)).containsExactly((long) MOUNTS);
            assertThat(replica.entries.exceededLimits()).isEmpty();
            replica.fill();
            assertThat(replica.entries.exceededLimits()).containsExactly("open files", "sessions", "locked chunks");
            assertThat(replica.filter.isComplete()).isTrue(); // Exceeding this limit would free the locks.
            return replica;
        }

        private void fill() throws IOException {
            for (int i = 1; i <= 60_000; i++) {
                accept("SESADD(#1,1000):" + i);
                accept("WRITE(" + i + ",0,1,1):" + i);
                accept("UNLOCK(" + (i % 2 == 0 ? i : 1_000_000 + i) + ")");
            }
            for (int i = 1; i <= 5_000; i++) {
                accept("CREATE(1," + "%2C".repeat(255) + ",1,420,0,0,0,0):" + i);
                accept("ACQUIRE(1," + i + ")");
            }
            for (int i = 1; i <= ReplayFilter.MAX_LOCKS / 2; i++) {
                accept("FLOCK(" + i + ",1,1,W)");
                accept("POSIXLOCK(" + i + ",1,1,W,0,9,3)");
            }
            for (int i = 1; !entries.exceededLimits().contains("open files"); i++) {
                accept("ACQUIRE(" + (1 + i % SessionTracker.MAX_SESSIONS) + "," + i + ")");
            }
        }

        private void accept(String operation) throws IOException {
            var entry = new ChangelogEntry(entries.nextVersion(), NOW + "|" + operation);
            filter.accept(entry);
            entries.accept(entry);
        }

        private InheritedState inherited() {
            return entries.plan(entries.nextVersion(), NOW, LostTail.NONE).inherited();
        }
    }
}

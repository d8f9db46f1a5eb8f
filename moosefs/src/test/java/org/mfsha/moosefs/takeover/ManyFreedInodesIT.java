package org.mfsha.moosefs.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.testing.TestMetadataFiles;

/** Runs the trackers in a process of their own, with a sixteenth of the agent's heap. Needs 800 MB of disk space. */
@Tag("long")
final class ManyFreedInodesIT {
    private static final int FREED = 100_000_000;
    private static final int END_MARKER_BYTES = 16;

    @Test
    void reservesInodesAfterHundredMillionWereFreedAtOnce(@TempDir Path directory) throws Exception {
        Path file = TestMetadataFiles.write(
                directory.resolve("checkpoint"), 1, 1, Map.of("NODE 1.4", TestMetadataFiles.inodes(1)));
        byte[] small = Files.readAllBytes(file);
        long checksum = 0;
        try (var out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file)))) {
            out.write(small, 0, small.length - END_MARKER_BYTES);
            out.writeBytes("FREE 1.0");
            out.writeLong(Integer.BYTES + (long) FREED * Long.BYTES);
            out.writeInt(FREED);
            for (long inode = 2; inode < FREED + 2; inode++) {
                out.writeLong(inode << Integer.SIZE);
                checksum ^= inode;
            }
            out.write(small, small.length - END_MARKER_BYTES, END_MARKER_BYTES);
        }
        Path output = directory.resolve("output");

        Process process = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElseThrow(),
                        "-XX:+UseSerialGC",
                        "-Xmx16m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        getClass().getName(),
                        file.toString(),
                        "90000|FREEINODES(86400):" + FREED + ",0," + checksum)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(5, TimeUnit.MINUTES)).isTrue();
        } finally {
            process.destroyForcibly();
        }

        assertThat(Files.readString(output)).contains("|CREATE(2,pipe,");
    }

    /** Prints the takeover entries for a checkpoint and one changelog entry. */
    public static void main(String[] arguments) throws IOException {
        try (TakeoverEntries entries = TakeoverEntries.from(MetadataFile.open(Path.of(arguments[0])), 0)) {
            entries.accept(new ChangelogEntry(1, arguments[1]));
            entries.plan(2, 0, LostTail.UNBOUNDED).entries().forEach(entry -> System.out.println(entry.text()));
        }
    }
}

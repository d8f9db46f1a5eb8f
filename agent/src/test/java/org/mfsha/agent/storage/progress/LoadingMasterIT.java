package org.mfsha.agent.storage.progress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests progress tracking with a real mfsmaster, which prints nothing while it replays a changelog. */
final class LoadingMasterIT {
    private static final Path MFSMASTER =
            Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/"), "usr/sbin/mfsmaster");
    private static final int FILES = 400_000;

    @Test
    void tracksReadOffsetOfMfsmaster(@TempDir Path directory) throws Exception {
        assumeTrue(Files.isExecutable(MFSMASTER), "bin/setup installs " + MFSMASTER);
        Path data = Files.createDirectory(directory.resolve("data")).toRealPath();
        Files.writeString(data.resolve("metadata.mfs"), "MFSM NEW");
        Path changelog = data.resolve("changelog.0.mfs");
        try (BufferedWriter out = Files.newBufferedWriter(changelog)) {
            out.write("1: 1700000000|SETMETAID(7)\n");
            for (int i = 2; i < FILES; i++) {
                out.write(i + ": 1700000000|CREATE(1,file" + i + ",1,420,0,0,0,0):" + i + "\n");
            }
        }
        Path configuration = Files.writeString(
                directory.resolve("mfsmaster.cfg"), "WORKING_USER = root\nWORKING_GROUP = root\nDATA_PATH = " + data);
        var files = FileReadTracker.byChild(List.of(changelog));

        Process master = new ProcessBuilder(MFSMASTER.toString(), "-f", "-c", configuration.toString(), "restore")
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        var offsets = new TreeSet<Long>();
        while (!master.waitFor(1, TimeUnit.MILLISECONDS)) {
            offsets.add(files.getAsLong());
        }

        assertThat(master.exitValue())
                .as(Files.readString(directory.resolve("log")))
                .isZero();
        assertThat(offsets).hasSizeGreaterThan(2);
        assertThat(offsets.last()).isLessThanOrEqualTo(files.total());
    }
}

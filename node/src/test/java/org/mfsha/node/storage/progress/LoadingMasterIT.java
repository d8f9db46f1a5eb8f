package org.mfsha.node.storage.progress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.testing.Await;

/** Tests progress tracking with a real mfsmaster, which prints nothing while it replays a changelog. */
final class LoadingMasterIT {
    private static final Path MFSMASTER =
            Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/"), "usr/sbin/mfsmaster");
    private static final int FILES = 20_000;

    /** A read in the middle of the replay. mfsmaster reads the changelog in about 275 blocks. */
    private static final int BLOCKED_READ = 100;

    @Test
    void tracksReadOffsetOfMfsmaster(@TempDir Path directory) throws Exception {
        assumeTrue(Files.isExecutable(MFSMASTER), "scripts/setup installs " + MFSMASTER);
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
        Path reads = Files.createFile(directory.resolve("reads"));

        var command = new ArrayList<>(List.of("strace", "-o", reads.toString(), "-P", changelog.toString()));
        command.addAll(List.of("-e", "trace=read", "-e", "inject=read:delay_enter=600000000:when=" + BLOCKED_READ));
        command.addAll(List.of(MFSMASTER.toString(), "-f", "-c", configuration.toString(), "restore"));
        Process strace = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        try {
            Await.until(
                    "mfsmaster to reach the blocked read",
                    () -> Files.readAllLines(reads).size() >= BLOCKED_READ - 1);

            assertThat(files.getAsLong()).isStrictlyBetween(0L, files.total() / 2);
        } finally {
            strace.descendants().forEach(ProcessHandle::destroyForcibly);
            assertThat(strace.destroyForcibly().waitFor(1, TimeUnit.MINUTES)).isTrue();
        }
    }
}

package org.mfsha.node.storage.progress;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ProgressTest {
    private static final long MIB = 1 << 20;

    private long now = 17;
    private long done;
    private final Progress progress = new Progress(() -> now);

    private void advanceSeconds(long seconds) {
        now += TimeUnit.SECONDS.toNanos(seconds);
    }

    @Test
    void reportsNothingForShortTask() {
        progress.start("loading", 100 * MIB, () -> done);
        advanceSeconds(1);

        assertThat(progress.format()).isEmpty();
    }

    @Test
    void estimatesRemainingTimeOnceThereIsProgress() {
        progress.start("loading", 100 * MIB, () -> done);
        advanceSeconds(10);
        assertThat(progress.format()).contains("loading, 0 B of 100.0 MiB");

        done = 25 * MIB;
        assertThat(progress.format()).contains("loading, 25.0 MiB of 100.0 MiB, 30 s left");

        done = 5 * MIB;
        assertThat(progress.format())
                .as("progress never decreases")
                .contains("loading, 25.0 MiB of 100.0 MiB, 30 s left");

        advanceSeconds(590);
        assertThat(progress.format()).contains("loading, 25.0 MiB of 100.0 MiB, 30 min left");
    }

    @Test
    void reportsNearlyDoneAboveTotalAndNothingAfterEnd() {
        progress.start("loading", 100 * MIB, () -> 101 * MIB);
        advanceSeconds(10);
        assertThat(progress.format()).contains("loading, nearly done");

        progress.stop();
        assertThat(progress.format()).isEmpty();
    }

    @Test
    void tracksReadOffsetOfCurrentProcess(@TempDir Path directory) throws Exception {
        Path first = Files.write(directory.resolve("first"), new byte[1000]);
        Path second = Files.write(directory.resolve("second"), new byte[500]);
        var files = FileReadTracker.byThisProcess(List.of(first, second));
        assertThat(files.total()).isEqualTo(1500);
        assertThat(files.getAsLong()).isZero();

        try (InputStream in = Files.newInputStream(first)) {
            in.readNBytes(400);
            assertThat(files.getAsLong()).isEqualTo(400);
        }
        assertThat(files.getAsLong())
                .as("the offset is retained after the file is closed")
                .isEqualTo(400);
    }

    @Test
    void tracksOnlyReadOffsetOfChildProcess(@TempDir Path directory) throws Exception {
        Path first = Files.write(directory.resolve("first"), new byte[1000]);
        Path second = Files.write(directory.resolve("second"), new byte[500]);
        var files = FileReadTracker.byChild(List.of(first, second));
        Process child = new ProcessBuilder("sh", "-c", "dd bs=100 count=1 status=none >/dev/null; echo; exec sleep 60")
                .redirectInput(second.toFile())
                .start();
        try (InputStream own = Files.newInputStream(second)) {
            own.readAllBytes();
            assertThat(child.getInputStream().read()).isEqualTo('\n');
            assertThat(files.getAsLong()).isEqualTo(1100);
        } finally {
            child.destroyForcibly();
        }
    }
}

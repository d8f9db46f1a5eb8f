package org.mfsha.lab.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Installation;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests the cold-file load on a local directory. */
@Timeout(60)
class ColdLoadTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Installation INSTALLATION = new Installation(1000, 2);

    @TempDir
    private Path mount;

    private void createFiles() throws IOException {
        Files.createDirectory(mount.resolve("d0"));
        for (long file = 1; file <= INSTALLATION.files(); file++) {
            Files.write(
                    mount.resolve(Installation.path(file)),
                    Arrays.copyOf(Installation.content(file), Installation.FILE_BYTES));
        }
    }

    private ColdReport runThreeRounds() throws Exception {
        ColdFiles files = new ColdFiles(INSTALLATION);
        int all = files.remaining();
        try (ColdLoad load = ColdLoad.start(List.of(mount), files)) {
            Await.until("three rounds of the load to start", TIMEOUT, () -> files.remaining() <= all - 6);
            return load.stop(TIMEOUT);
        }
    }

    @Test
    void usesEachFileOnceAndReportsErrorsByName() throws Exception {
        createFiles();
        List<Long> first = new ColdFiles(INSTALLATION).take(2);
        Files.writeString(mount.resolve(Installation.path(first.getFirst())), "corrupt");
        Files.delete(mount.resolve(Installation.path(first.getLast())));
        Files.createFile(mount.resolve(Installation.path(first.getLast()) + ".new"));

        ColdReport report = runThreeRounds();

        assertThat(report.operations()).extracting(ColdOperation::path).doesNotHaveDuplicates();
        assertThat(report.errors())
                .hasSize(3)
                .containsEntry(ColdOperation.WRONG_CONTENT, 1L)
                .containsEntry("ENOENT", 1L)
                .containsEntry("EEXIST", 1L);
        assertThat(report.unfinished()).isZero();
    }

    @Test
    void reportsBlockedOperationAsUnfinishedWithoutDelayingOthers() throws Exception {
        createFiles();
        List<Long> samples = new ColdFiles(INSTALLATION).take(4); // Each round reads the first of its two samples.
        String blocked = Installation.path(samples.get(0));
        String next = Installation.path(samples.get(2));
        for (String path : List.of(blocked, next)) {
            Files.delete(mount.resolve(path));
            Commands.run("mkfifo", mount.resolve(path).toString());
        }

        try (ColdLoad load = ColdLoad.start(List.of(mount), new ColdFiles(INSTALLATION))) {
            releaseReader(next);
            ColdReport report = load.stop(Duration.ZERO);
            releaseReader(blocked);

            assertThat(report.operations()).anyMatch(each -> each.path().equals(blocked) && !each.finished());
            assertThat(load.stop(TIMEOUT).unfinished()).isZero();
        }
    }

    /** Waits until the load has opened a FIFO for reading, and ends that read. */
    private void releaseReader(String path) throws Exception {
        Await.within("a read of " + path, TIMEOUT, () -> Files.write(mount.resolve(path), new byte[0]));
    }

    @Test
    void failsWhenNoUntouchedFileIsLeft() throws Exception {
        try (ColdLoad load = ColdLoad.start(List.of(mount), new ColdFiles(new Installation(2, 2)))) {
            Await.until(
                    "the dispatcher to exit",
                    TIMEOUT,
                    () -> Thread.getAllStackTraces().keySet().stream()
                            .noneMatch(thread -> thread.getName().equals("cold-load")));
            assertThatThrownBy(() -> load.stop(TIMEOUT)).hasMessageContaining("used all sample files");
        }
    }
}

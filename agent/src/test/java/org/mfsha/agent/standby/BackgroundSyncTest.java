package org.mfsha.agent.standby;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.node.storage.DiskTrace;

final class BackgroundSyncTest {
    /** A file on which fsync always fails (EINVAL). */
    private static final Path FAILING_DISK = Path.of("/dev/null");

    private final BackgroundSync disk = new BackgroundSync();
    private final LinkedBlockingQueue<String> failures = new LinkedBlockingQueue<>();

    @TempDir
    private Path directory;

    @Test
    void reportsFsyncFailureOncePerChangelog() throws Exception {
        try (ChangelogFile first = ChangelogFile.open(FAILING_DISK, 1);
                ChangelogFile second = ChangelogFile.open(FAILING_DISK, 1)) {
            assertThat(failureOf(first)).contains("/dev/null: fsync failed");
            disk.fsync(first, failures::add);
            assertThat(failureOf(second)).contains("/dev/null: fsync failed");
        }
        assertThat(failures).isEmpty();
    }

    @Test
    void ignoresChangelogThatWasClosedConcurrently() throws Exception {
        ChangelogFile closed = ChangelogFile.open(directory.resolve("closed"), 1);
        closed.close();
        disk.fsync(closed, failures::add);

        try (ChangelogFile failing = ChangelogFile.open(FAILING_DISK, 1)) {
            assertThat(failureOf(failing)).contains("/dev/null");
        }
        assertThat(failures).isEmpty();
    }

    @Test
    void fsyncsOnlyAfterNewEntries() throws Exception {
        try (ChangelogFile changelog = ChangelogFile.open(directory.resolve("changelog"), 1)) {
            assertThat(fsyncsOf(changelog)).contains(changelog.file());
            assertThat(fsyncsOf(changelog)).isEmpty();

            changelog.append(new ChangelogEntry(1, "5|ACCESS(1)"));
            assertThat(fsyncsOf(changelog)).containsExactly(changelog.file());
        }
    }

    private List<Path> fsyncsOf(ChangelogFile changelog) throws Exception {
        return DiskTrace.of(
                        () -> disk.fsync(changelog, failures::add).orElseThrow().join())
                .synced();
    }

    /**
     * Requests an fsync repeatedly, as the agent does every second, until a failure is reported. A request is dropped
     * while the previous one is in progress.
     */
    private String failureOf(ChangelogFile changelog) throws InterruptedException, IOException {
        for (int i = 0; i < 1_000; i++) {
            disk.fsync(changelog, failures::add);
            String failure = failures.poll(10, TimeUnit.MILLISECONDS);
            if (failure != null) {
                return failure;
            }
        }
        throw new IOException("no fsync failure was reported");
    }
}

package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryLockTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @TempDir
    Path directory;

    @Test
    void reportsNothingOnACorrectFileSystem() throws Exception {
        DirectoryLock lock = contend("lock", "./lock", "././lock");
        assertThat(lock.hadTwoHolders()).isFalse();
        assertThat(lock.isOrphaned()).isFalse();
        assertThat(lock.errors()).isEmpty();
    }

    @Test
    void reportsTwoHoldersIfBothMkdirsSucceed() throws Exception {
        assertThat(contend("lock", "other").hadTwoHolders()).isTrue();
    }

    @Test
    void reportsALockThatNoContenderHasAcquired() throws Exception {
        Files.createDirectory(directory.resolve("lock"));
        assertThat(contend("lock", "./lock").isOrphaned()).isTrue();
    }

    @Test
    void recordsTheCallAndErrnoOfAnError() throws Exception {
        assertThat(contend("absent/lock").errors()).containsOnly("mkdir ENOENT");
    }

    private DirectoryLock contend(String... names) throws Exception {
        List<Path> paths = List.of(names).stream().map(directory::resolve).toList();
        var lock = new DirectoryLock(paths);
        try (var jobs = new SequentialJobs()) {
            paths.forEach(path -> jobs.start(path.toString(), Duration.ZERO, _ -> lock.contend(path)));
            jobs.awaitProgress(20, TIMEOUT);
            lock.stop();
            jobs.stop(TIMEOUT);
        }
        return lock;
    }
}

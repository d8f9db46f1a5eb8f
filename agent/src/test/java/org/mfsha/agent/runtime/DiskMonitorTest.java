package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.Views;
import org.mfsha.agent.monitoring.DiskMonitor;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.node.testing.Await;

final class DiskMonitorTest {
    @TempDir
    private Path directory;

    @Test
    void warnsAboutLowDiskSpace() {
        assertThat(DiskMonitor.lowDisk(directory, 1L << 30)).isEmpty();
        assertThat(DiskMonitor.lowDisk(directory, 100L << 20))
                .get()
                .asString()
                .contains("only 100.0 MiB of disk space is left in " + directory, "free some space");
    }

    @Test
    void reportsBlockedWriteWithoutBlockingCaller() throws IOException, InterruptedException {
        Path spare = Files.createFile(directory.resolve("in-sync.spare"));
        Process holder = FileLease.hold(spare);
        var disk = new DiskMonitor(directory, Duration.ofMillis(50));
        var writer = new InSyncWriter(directory, disk);
        try {
            assertThat(holder.inputReader().readLine()).isEqualTo("held");
            writer.start(_ -> {});
            writer.observe(Views.following("a", new InSyncSet(1, 1, new Position(1, 1), List.of(Views.SELF))));
            Await.until("the blocked write is reported", () -> disk.problem().isPresent());
            assertThat(disk.problems()).singleElement().asString().contains("has been blocked for", "DATA_PATH");
        } finally {
            holder.destroy();
        }
        Await.until(
                "the blocked write is no longer reported",
                () -> disk.problem()
                        .filter(problem -> problem.message().contains("has been blocked"))
                        .isEmpty());
    }
}

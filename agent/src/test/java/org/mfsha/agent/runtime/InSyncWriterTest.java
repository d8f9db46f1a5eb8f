package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.Views;
import org.mfsha.agent.monitoring.DiskMonitor;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.node.storage.InSyncFile;
import org.mfsha.node.testing.Await;

final class InSyncWriterTest {
    @Test
    void stopReturnsWhenASlowDiskHasTheLatestSet(@TempDir Path directory) throws Exception {
        var inSync = new InSyncSet(1, 1, new Position(1, 1), List.of(Views.SELF));
        var disk = new DiskMonitor(directory, Duration.ofMillis(50));
        var writer = new InSyncWriter(directory, disk);
        Process holder = FileLease.hold(Files.createFile(directory.resolve("in-sync.spare")));
        try (var executor = Executors.newSingleThreadExecutor()) {
            assertThat(holder.inputReader().readLine()).isEqualTo("held");
            writer.start(_ -> {});
            writer.observe(Views.following("a", inSync));

            Future<InSyncSet> storedAfterStop = executor.submit(() -> {
                writer.stop();
                return new InSyncFile(directory.resolve("in-sync")).load();
            });
            Await.until("the write is blocked", () -> disk.problem().isPresent());
            holder.destroy();

            assertThat(storedAfterStop.get()).isEqualTo(inSync);
        } finally {
            holder.destroy();
        }
    }

    @Test
    void threadEndsAfterTheStop(@TempDir Path directory) throws Exception {
        var writer = new InSyncWriter(directory, new DiskMonitor(directory));
        var thread = new CompletableFuture<Thread>();
        writer.start(_ -> thread.complete(Thread.currentThread()));
        writer.observe(Views.following("a", new InSyncSet(1, 1, new Position(1, 1), List.of(Views.SELF))));

        writer.stop();

        assertThat(thread.get(1, TimeUnit.MINUTES).join(Duration.ofSeconds(20))).isTrue();
    }
}

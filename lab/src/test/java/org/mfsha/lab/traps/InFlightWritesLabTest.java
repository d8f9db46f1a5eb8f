package org.mfsha.lab.traps;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.failover.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests that a takeover during a continuous stream of writes loses no data. A mount that keeps writing holds its chunk
 * for more than a minute and communicates only with the chunkservers (writedata.c, 4.57.5), so it is unaware of the
 * takeover.
 */
class InFlightWritesLabTest extends TwoMountsTests {
    private static final int UNITS_PER_BLOCK = 65_536 / WriteHistory.UNIT_BYTES;

    private interface ConcurrentAction {
        /** Starts the action and returns its result, which may not be available until the stream of writes ends. */
        Future<?> start() throws Exception;
    }

    /**
     * Writes continuously with a single fsync at the end. In the middle, kills the leader's mfsmaster and runs the
     * given action. Then verifies the data on both mounts and all chunk copies.
     */
    private void assertStreamSurvivesTakeover(String name, WriteHistory history, ConcurrentAction afterTheTakeover)
            throws Exception {
        Path path = first.resolve(name);
        Files.write(path, new byte[4 * 65_536]);
        List<WriteHistory.Write> written = new CopyOnWriteArrayList<>();
        List<String> errors = new CopyOnWriteArrayList<>();
        var stopping = new AtomicBoolean(); // An interrupt in the middle of a write would close the channel.
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            Thread stream = Thread.ofPlatform().daemon().name("stream").start(() -> {
                try {
                    for (int i = 0; !stopping.get(); i++) {
                        var write = history.startWrite(
                                i % 2 * UNITS_PER_BLOCK, UNITS_PER_BLOCK); // A whole block is sent immediately.
                        file.write(write.bytes(), write.offset());
                        written.add(write);
                        TimeUnit.MILLISECONDS.sleep(20); // Shorter than the mount's idle timeout for a chunk.
                    }
                } catch (IOException e) {
                    errors.add(e.toString());
                } catch (InterruptedException interrupted) {
                    Thread.currentThread().interrupt();
                }
            });
            TimeUnit.SECONDS.sleep(1);
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            cluster.awaitLeaderAbove(epoch);
            Future<?> pending = afterTheTakeover.start();
            TimeUnit.SECONDS.sleep(1);
            stopping.set(true);
            stream.join();
            assertThat(errors).isEmpty();
            file.force(true);
            written.forEach(WriteHistory.Write::markAcknowledged);
            pending.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
        assertThat(history.violations(Files.readAllBytes(path))).isEmpty();
        assertThat(history.violations(Files.readAllBytes(second.resolve(name)))).isEmpty();
        var chunkCopies = new ChunkCopies(cluster.lab());
        chunkCopies.await(2);
        assertThat(chunkCopies.contentMismatches()).isEmpty();
    }

    /**
     * Checks a MooseFS behavior: the new master increments the version of a chunk before it allows another mount to
     * write.
     */
    @Test
    void keepsStreamDataWhenAnotherMountWritesSameChunkAfterTakeover() throws Exception {
        var history = new WriteHistory();

        assertStreamSurvivesTakeover("written", history, () -> {
            write(second.resolve("written"), history);
            return CompletableFuture.completedFuture(true);
        });
    }

    /**
     * After the snapshot, a second writer that was not delayed would get a copy of the chunk, and the rest of the
     * stream would be lost.
     */
    @Test
    void snapshotDelaysOnlyTheNextWriterOfTheChunkAndLosesNoData() throws Exception {
        var history = new WriteHistory();

        assertStreamSurvivesTakeover("snapped", history, () -> {
            String script = "cd \"$0\" && mfsmakesnapshot snapped copy";
            assertThat(cluster.on("client2", "sh", "-c", script, second.toString()))
                    .isEqualTo(new Commands.Result(0, ""));
            var waiting = new FutureTask<>(() -> {
                write(second.resolve("snapped"), history);
                return true;
            });
            Thread.ofPlatform().daemon().name("second-writer").start(waiting);
            Await.until(
                    "a delayed request",
                    Cluster.TIMEOUT,
                    () -> cluster.recovery().delayedRequests() > 0);
            for (Path mount : List.of(first, second)) {
                assertThat(Files.writeString(Files.createTempFile(mount, "other", ""), "data"))
                        .hasContent("data");
            }
            assertThat(waiting).isNotDone();
            return waiting;
        });
    }

    private static void write(Path path, WriteHistory history) throws IOException {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            var write = history.startWrite(3 * UNITS_PER_BLOCK, 8);
            file.write(write.bytes(), write.offset());
            file.force(true);
            write.markAcknowledged();
        }
    }
}

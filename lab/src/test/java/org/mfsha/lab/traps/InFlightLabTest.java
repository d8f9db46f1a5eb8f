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
 * A mount that keeps writing holds its chunk for more than a minute and talks to the chunkservers only (writedata.c,
 * 4.57.5): a takeover in the middle of that is nothing to it, and it must not be to its data.
 */
class InFlightLabTest extends TwoMountsTests {
    private static final int UNITS_PER_BLOCK = 65_536 / WriteHistory.UNIT_BYTES;

    private interface Meanwhile {
        /** Returns work that may have to wait for the end of the stream. */
        Future<?> happen() throws Exception;
    }

    /** A stream of writes without an fsync before its end; in the middle the leader is lost, and then something else. */
    private void assertAllOfAStreamIsThere(String name, WriteHistory history, Meanwhile afterTheTakeover)
            throws Exception {
        Path path = first.resolve(name);
        Files.write(path, new byte[4 * 65_536]);
        List<WriteHistory.Write> written = new CopyOnWriteArrayList<>();
        List<String> errors = new CopyOnWriteArrayList<>();
        var ending = new AtomicBoolean(); // An interrupt in the middle of a write would close the channel.
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            Thread stream = Thread.ofPlatform().daemon().name("stream").start(() -> {
                try {
                    for (int i = 0; !ending.get(); i++) {
                        var write = history.begin(
                                i % 2 * UNITS_PER_BLOCK, UNITS_PER_BLOCK); // a whole block is sent at once
                        file.write(write.bytes(), write.offset());
                        written.add(write);
                        TimeUnit.MILLISECONDS.sleep(20); // shorter than a mount waits for more
                    }
                } catch (IOException e) {
                    errors.add(e.toString());
                } catch (InterruptedException ended) {
                    Thread.currentThread().interrupt();
                }
            });
            TimeUnit.SECONDS.sleep(1);
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            cluster.awaitLeaderAbove(epoch);
            Future<?> pending = afterTheTakeover.happen();
            TimeUnit.SECONDS.sleep(1);
            ending.set(true);
            stream.join();
            assertThat(errors).isEmpty();
            file.force(true);
            written.forEach(WriteHistory.Write::acknowledged);
            pending.get(Cluster.LIMIT.toSeconds(), TimeUnit.SECONDS);
        }
        assertThat(history.violations(Files.readAllBytes(path))).isEmpty();
        assertThat(history.violations(Files.readAllBytes(second.resolve(name)))).isEmpty();
        var replicas = new Replicas(cluster.lab());
        replicas.await(2);
        assertThat(replicas.different()).isEmpty();
    }

    /** Guards MooseFS's own: the new master raises the version of a chunk before it lets another mount write. */
    @Test
    void itsDataIsThereThoughAnotherMountWroteMeanwhile() throws Exception {
        var history = new WriteHistory();

        assertAllOfAStreamIsThere("written", history, () -> {
            write(second.resolve("written"), history);
            return CompletableFuture.completedFuture(true);
        });
    }

    /** After the snapshot a second writer would get a copy of the chunk, and the rest of the stream would be lost. */
    @Test
    void snapshotDelaysOnlyTheNextWriterOfTheChunkAndLosesNoData() throws Exception {
        var history = new WriteHistory();

        assertAllOfAStreamIsThere("snapped", history, () -> {
            String script = "cd \"$0\" && mfsmakesnapshot snapped copy";
            assertThat(cluster.on("client2", "sh", "-c", script, second.toString()))
                    .isEqualTo(new Commands.Result(0, ""));
            var waiting = new FutureTask<>(() -> {
                write(second.resolve("snapped"), history);
                return true;
            });
            Thread.ofPlatform().daemon().name("second-writer").start(waiting);
            Await.until(
                    "a delayed request", Cluster.LIMIT, () -> cluster.recovery().delayedRequests() > 0);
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
            var write = history.begin(3 * UNITS_PER_BLOCK, 8);
            file.write(write.bytes(), write.offset());
            file.force(true);
            write.acknowledged();
        }
    }
}

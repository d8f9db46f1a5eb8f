package org.mfsha.lab.intactfiles;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.fixture.ChunkCopies;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.LostReplyTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests that a takeover during a continuous stream of writes loses no data. A mount that keeps writing holds its chunk
 * for more than a minute and communicates only with the chunkservers (writedata.c, 4.57.5), so it is unaware of the
 * takeover.
 *
 * <p>A mount releases a chunk after 100 ms without data to send (WORKER_IDLE_TIMEOUT), so a thread that keeps writing
 * cannot hold it on a busy machine. Instead, the whole stream is put into the mount's cache, and a slow link keeps the
 * mount from running out of data.
 *
 * <p>That link must not drop packets. TCP's retransmission timeout would then exceed the time after which a mount gives
 * up on a silent chunkserver and unlocks the chunk: 2 s in 3.0.117, 5 s in 4.57.5 (CHUNKSERVER_ACTIVITY_TIMEOUT).
 */
class InFlightWritesLabTest extends LostReplyTests {
    private static final int BLOCK_BYTES = 65_536;
    private static final int UNITS_PER_BLOCK = BLOCK_BYTES / WriteHistory.UNIT_BYTES;

    /** Four blocks a second. A chunkserver may receive three blocks before it acknowledges one (measured, 3.0.117). */
    private static final String SLOW_RATE = "2mbit";

    private static final String FULL_RATE = "1gbit";

    /** Lasts 33 s on the slow link. A mount holds a chunk for 25 s in 3.0.117, and for 65 s in 4.57.5. */
    private static final int STREAM_BLOCKS = 128;

    /** The time after which the recovery proxy lets a second writer fence the first ({@code InheritedLocks}). */
    private static final int FENCE_DELAY_SECONDS = 1;

    private interface ConcurrentAction {
        /** Starts the action and returns its result, which may not be available until the stream of writes ends. */
        Future<?> start() throws Exception;
    }

    /** Keeps the stream in the mount: in the link's queue, it would overflow it or delay all other traffic. */
    @BeforeAll
    void limitSendBuffersOfFirstClient() throws Exception {
        assertThat(cluster.on("client1", "sysctl", "-qw", "net.ipv4.tcp_wmem=4096 16384 16384"))
                .isEqualTo(new Commands.Result(0, ""));
    }

    /**
     * Writes a stream with a single fsync at the end. In the middle, kills the leader's mfsmaster and runs the given
     * action. Then verifies the data on both mounts and all chunk copies.
     */
    private void assertStreamSurvivesTakeover(String name, WriteHistory history, ConcurrentAction afterTheTakeover)
            throws Exception {
        Path path = first.resolve(name);
        Files.write(path, new byte[(STREAM_BLOCKS + 1) * BLOCK_BYTES]);
        Object inode = Files.getAttribute(path, "unix:ino"); // During the stream, this call would flush it.
        List<WriteHistory.Write> written = new ArrayList<>();
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            Future<?> pending;
            setRateOfFirstClient(SLOW_RATE);
            try {
                for (int block = 0; block < STREAM_BLOCKS; block++) {
                    var write = history.startWrite(block * UNITS_PER_BLOCK, UNITS_PER_BLOCK);
                    assertThat(file.write(write.bytes(), write.offset())).isEqualTo(BLOCK_BYTES);
                    written.add(write);
                }
                Await.until("the mount to lock the chunk", Cluster.TIMEOUT, () -> holdsLock(inode));
                cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
                assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
                assertThat(cluster.on("client1", "tc", "-s", "qdisc", "show", "dev", "eth0")
                                .output())
                        .as("the statistics of the slow link")
                        .contains("(dropped 0,");
                assertThat(holdsLock(inode))
                        .as("a lock in the changelog with which the new leader started: %s", changelog())
                        .isTrue();
                pending = afterTheTakeover.start();
            } finally {
                setRateOfFirstClient(FULL_RATE);
            }
            file.force(true);
            written.forEach(WriteHistory.Write::markAcknowledged);
            pending.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
        assertThat(history.violations(Files.readAllBytes(path))).isEmpty();
        assertThat(history.violations(Files.readAllBytes(second.resolve(name)))).isEmpty();
        assertCopiesAreEqual();
    }

    private void assertCopiesAreEqual() throws Exception {
        var chunkCopies = new ChunkCopies(cluster.lab());
        chunkCopies.await(2);
        assertThat(chunkCopies.contentMismatches()).isEmpty();
    }

    /** Changes the queue in place, because deleting it would drop the packets that it holds. */
    private void setRateOfFirstClient(String rate) throws IOException, InterruptedException {
        String command = "tc qdisc replace dev eth0 root handle 1: tbf rate " + rate + " burst 16kb limit 1mb";
        assertThat(cluster.on("client1", command.split(" ", -1))).isEqualTo(new Commands.Result(0, ""));
    }

    /**
     * Returns whether the standby's changelog ends in an unfinished write to the file, other than the one that created
     * it.
     */
    private boolean holdsLock(Object inode) throws IOException {
        String write = "|WRITE(" + inode + ",";
        String changelog = String.join("\n", changelog());
        int last = changelog.lastIndexOf(write);
        return last > changelog.indexOf(write) && last > changelog.lastIndexOf("|UNLOCK(");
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
            // Every second writer is delayed at first, but only that of a shared chunk for longer than the fence delay.
            assertThatThrownBy(() -> waiting.get(2 * FENCE_DELAY_SECONDS, TimeUnit.SECONDS))
                    .as("the wait for the second writer")
                    .isInstanceOf(TimeoutException.class);
            return waiting;
        });
    }

    /**
     * A request that has to wait for a chunk crashes an mfsmaster whose timers have not run yet.
     *
     * <p>The lock is kept by dropping the end of the write. A slow stream would not keep it reliably, because a
     * chunkserver of MooseFS 3 can stall for longer than the mount's timeout while it registers.
     */
    @Tag("moosefs")
    @Test
    void readerOfASnapshotDoesNotCrashTheNewMaster() throws Exception {
        cluster.lab().awaitChunkserverDisks(Cluster.TIMEOUT);
        RecoveryWait.awaitSteadyState(cluster.lab(), Cluster.TIMEOUT);
        Path path = Files.writeString(first.resolve("read"), "old");
        Object inode = Files.getAttribute(path, "unix:ino");
        cluster.filterFirst("client1", "output", "tcp dport 9421 @ih,0,32 436 drop"); // WRITE_CHUNK_END
        Future<?> writer =
                inBackground(() -> Files.writeString(path, "new", StandardOpenOption.WRITE, StandardOpenOption.SYNC));
        Await.until("the mount to lock the chunk", Cluster.TIMEOUT, () -> holdsLock(inode));
        cluster.filterFirst("client1", "output", "tcp dport 9421 drop");
        assertThat(cluster.on("client2", "mfsmakesnapshot", second + "/read", second + "/read-copy")
                        .exit())
                .isZero();

        try (FileChannel copy = FileChannel.open(second.resolve("read-copy"))) {
            Thread.sleep(1_000 - System.currentTimeMillis() % 1_000); // The timers run on whole seconds.
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            Files.createDirectory(second.resolve("reconnected"));
            Future<Integer> reader = inBackground(() -> copy.read(ByteBuffer.allocate(1)));
            if (MooseFs.selected().version().middle() != 57) { // 4.57.5 serves this read despite the lock.
                assertThatThrownBy(() -> reader.get(1, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
            }
            assertThat(holdsLock(inode)).as("the inherited lock").isTrue();
            removeFilters("client1");
            result(writer);
            assertThat(result(reader)).isOne();
        }

        assertThat(second.resolve("read")).hasContent("new");
        assertCopiesAreEqual();
        assertThat(cluster.log(standby)).doesNotContain("signal 11");
    }

    private static void write(Path path, WriteHistory history) throws IOException {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            var write = history.startWrite(STREAM_BLOCKS * UNITS_PER_BLOCK, 8);
            file.write(write.bytes(), write.offset());
            file.force(true);
            write.markAcknowledged();
        }
    }
}

package org.mfsha.lab.shortpause;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.LockingService;
import org.mfsha.lab.fixture.ChunkCopies;
import org.mfsha.lab.fixture.ChunkCopies.ChunkCopy;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests that a chunk is usable as soon as its writer is known to have ended, and not earlier. An idle mount has the
 * file open, so the changelog alone does not show the writer.
 */
@Tag("moosefs")
class EndedWriterLabTest extends LockedFilesTests {
    /** Well below the 81 s and 120 s after which the waits end by themselves. */
    private static final Duration BELOW_THE_WAIT = Duration.ofSeconds(25);

    private FileChannel idle;

    /** Every host gets a copy, so that the loss of any of them affects the chunk. */
    @BeforeEach
    void createFile() throws Exception {
        String copies = cluster.lab().host("client1").moosefs().version().major() >= 4 ? "3CP" : "3";
        assertThat(cluster.on(
                        "client1", "mfssetsclass", copies, mounted("client1").toString()))
                .returns(0, Commands.Result::exit);
        idle = FileChannel.open(image("client1"), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        overwrite(idle, name);
    }

    @AfterEach
    void closeFile() throws IOException {
        idle.close();
    }

    private Path image(String host) throws Exception {
        return mounted(host).resolve("image");
    }

    private static FileChannel overwrite(FileChannel file, String text) throws IOException {
        file.write(ByteBuffer.wrap(text.getBytes(US_ASCII)), 0);
        file.force(true);
        return file;
    }

    /** Starts a write that gets the chunk's lock, but reaches no chunkserver. */
    private void stallWrite(String host) throws Exception {
        Path file = image(host);
        if (cluster.lab().host(host).hasAgent()) {
            LockingService.awaitRecorded(
                    cluster.lab().host(host), cluster.lab().host(host).mountPoint());
        }
        cluster.dropOutput(host, "tcp dport 9422");
        List<String> write = List.of("sh", "-c", "printf stalled | dd of=\"$0\" conv=notrunc,fsync", file.toString());
        Commands.start(
                cluster.lab().host(host).namespace().inside(write), Files.createTempFile(directory, "writer", ".log"));
        awaitLock();
    }

    /** Waits until a standby's changelog shows that a second write has locked the chunk. */
    private void awaitLock() throws Exception {
        String write = "|WRITE(" + Files.getAttribute(image("client1"), "unix:ino") + ",";
        Await.until("a write that holds its chunk lock", Cluster.TIMEOUT, () -> {
            List<String> entries = changelog().stream()
                    .filter(entry -> entry.contains(write) || entry.contains("|UNLOCK("))
                    .dropWhile(entry -> !entry.contains(write))
                    .toList();
            return entries.size() > 1 && entries.getLast().contains(write);
        });
    }

    private List<String> changelog() throws IOException {
        try (var replicas = Files.list(cluster.lab().host(standby).var("mfsha").resolve("replicas"))) {
            return Files.readAllLines(
                    replicas.max(Path::compareTo).orElseThrow().resolve("changelog.0.mfs"), ISO_8859_1);
        }
    }

    private static <T> FutureTask<T> inBackground(Callable<T> call) {
        var task = new FutureTask<>(call);
        Thread.ofPlatform().daemon().name("request").start(task);
        return task;
    }

    /** Reads and overwrites the file on a host, and checks the chunk's newest copies on the chunkservers' disks. */
    private void assertServiceRuns(String host) throws Exception {
        Path file = image(host);
        long start = System.nanoTime();
        assertThat(Await.within("a read", BELOW_THE_WAIT, () -> Files.readString(file)))
                .isEqualTo(name);
        long read = System.nanoTime();
        try (FileChannel moved = FileChannel.open(file, StandardOpenOption.WRITE)) {
            Await.within("a write", BELOW_THE_WAIT, () -> overwrite(moved, "moved:" + name));
        }
        System.out.printf(
                "read after %d ms, write after %d ms%n",
                TimeUnit.NANOSECONDS.toMillis(read - start), TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
        assertStored("moved:" + name);
    }

    private void assertStored(String text) throws IOException {
        int found = 0;
        for (List<ChunkCopy> copies :
                new ChunkCopies(cluster.lab()).onCandidates().values()) {
            long newest = copies.stream()
                    .max(Comparator.comparingLong(ChunkCopy::version))
                    .orElseThrow()
                    .version();
            for (ChunkCopy copy : copies) {
                String content = new String(copy.content(), US_ASCII);
                if (copy.version() == newest && content.contains(name.substring(8))) {
                    assertThat(content).as(copy.toString()).startsWith(text);
                    found++;
                }
            }
        }
        assertThat(found).as("the copies of the newest version").isPositive();
    }

    @Test
    void evictionOfALostLeaderUnlocksItsChunkWithoutASwitchover() throws Exception {
        stallWrite(leader);
        cluster.lab().powerOff(leader);
        long next = cluster.awaitLeaderAbove(epoch).epoch();
        cluster.awaitLog(cluster.leader().node(), "to end its write");

        evict(leader);

        assertServiceRuns("client2");
        assertThat(cluster.leader().epoch()).isEqualTo(next);
    }

    @Test
    void evictionOfALostStandbyUnlocksItsChunk() throws Exception {
        stallWrite(standby);
        cluster.lab().powerOff(standby);

        evict(standby);

        assertServiceRuns("client2");
    }

    @Test
    void rebootOfAStandbyUnlocksItsChunk() throws Exception {
        stallWrite(standby);
        cluster.lab().powerOff(standby);
        cluster.on(standby, "nft", "delete", "table", "ip", "fault");

        boot(standby);

        assertServiceRuns(standby);
    }

    @Test
    void silentClientKeepsItsChunkUntilItIsEvicted() throws Exception {
        stallWrite("client2");
        cluster.lab().powerOff("client2");
        FutureTask<FileChannel> write = inBackground(() -> overwrite(idle, "waits:" + name));
        image(standby);
        cluster.lab().powerOff(standby);
        evict(standby);
        Thread.sleep(Duration.ofSeconds(3)); // No event shows that nothing happens.
        assertThat(write).isNotDone();
        assertThat(cluster.leader().epoch()).isEqualTo(epoch);

        assertThat(cluster.mfsha(leader, "evict", address("client2"), "--yes")).returns(0, Commands.Result::exit);

        write.get(BELOW_THE_WAIT.toSeconds(), TimeUnit.SECONDS);
        assertStored("waits:" + name);
    }

    /** The proxy must not take over a lock after a snapshot, so it has to know that the idle mount is not writing. */
    @Test
    void writeWhoseGrantWasLostContinuesAfterASnapshotAndASwitchover() throws Exception {
        try (FileChannel file = FileChannel.open(image("client2"), StandardOpenOption.WRITE)) {
            Files.createFile(mounted("client1").resolve("other"));
            String rules = "add table ip fault; add chain ip fault cut { type filter hook input priority -500; };"
                    + " add rule ip fault cut tcp sport 9421 @ih,0,32 435 drop"; // MATOCL_FUSE_WRITE_CHUNK
            assertThat(cluster.on("client2", "nft", rules)).returns(0, Commands.Result::exit);
            FutureTask<FileChannel> write = inBackground(() -> overwrite(file, "again:" + name));
            awaitLock();
            Path other = mounted("client1").resolve("other");
            assertThat(cluster.on("client1", "mfsmakesnapshot", other.toString(), other + "-copy"))
                    .returns(0, Commands.Result::exit);

            cluster.lab().switchover(Optional.of(standby));
            cluster.on("client2", "nft", "delete", "table", "ip", "fault");

            write.get(BELOW_THE_WAIT.toSeconds(), TimeUnit.SECONDS);
            assertStored("again:" + name);
        }
    }
}

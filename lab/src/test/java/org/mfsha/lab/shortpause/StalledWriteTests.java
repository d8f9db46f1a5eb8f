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
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.mfsha.lab.LockingService;
import org.mfsha.lab.fixture.ChunkCopies;
import org.mfsha.lab.fixture.ChunkCopies.ChunkCopy;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Base class for tests in which a mount ends in the middle of a write. An idle mount has the file open, so the
 * changelog alone does not show the writer.
 */
abstract class StalledWriteTests extends LockedFilesTests {
    /** Well below the 81 s and 120 s after which the waits end by themselves. */
    static final Duration BELOW_THE_WAIT = Duration.ofSeconds(25);

    FileChannel idle;

    /** Every candidate gets a copy, so that the loss of any of them affects the chunk. */
    @BeforeEach
    void createFile() throws Exception {
        String copies = cluster.candidates().size()
                + (cluster.lab().host("client1").moosefs().version().major() >= 4 ? "CP" : "");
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

    Path image(String host) throws Exception {
        return mounted(host).resolve("image");
    }

    static FileChannel overwrite(FileChannel file, String text) throws IOException {
        file.write(ByteBuffer.wrap(text.getBytes(US_ASCII)), 0);
        file.force(true);
        return file;
    }

    /** Starts a write that gets the chunk's lock, but reaches no chunkserver. */
    void stallWrite(String host) throws Exception {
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
    void awaitLock() throws Exception {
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

    static <T> FutureTask<T> inBackground(Callable<T> call) {
        var task = new FutureTask<>(call);
        Thread.ofPlatform().daemon().name("request").start(task);
        return task;
    }

    /** Reads and overwrites the file on a host, and checks the chunk's newest copies on the chunkservers' disks. */
    void assertServiceRuns(String host) throws Exception {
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

    /** Returns the highest version of the file's chunk on the chunkservers' disks. */
    long storedVersion() throws IOException {
        long newest = 0;
        for (List<ChunkCopy> copies :
                new ChunkCopies(cluster.lab()).onCandidates().values()) {
            for (ChunkCopy copy : copies) {
                if (new String(copy.content(), US_ASCII).contains(name.substring(8))) {
                    newest = Math.max(newest, copy.version());
                }
            }
        }
        return newest;
    }

    void assertStored(String text) throws IOException {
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
}

package org.mfsha.lab.intactfiles;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostDisk;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.StoredChunk;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverProbe;

/**
 * Tests that a chunkserver whose host has lost power returns without old copies that count as valid. The results are
 * read from the chunkservers' disks. {@code -Dmfsha.cuts} sets the number of cuts in a trio and in the control.
 */
@Tag("long")
@RequiresLab
@Timeout(value = 1, unit = TimeUnit.HOURS) // Each step has its own timeout.
class FlushedWritesLabTest {
    private static final int FILES = 40;
    private static final int CUTS = Integer.getInteger("mfsha.cuts", 2);
    private static final int FILE_BYTES = 100_000;

    /** An agent learns of a new chunkserver within 3 s. Nothing shows that it has connected to it. */
    private static final Duration WATCH_DELAY = Duration.ofSeconds(4);

    @AutoClose
    private Cluster cluster;

    private Lab lab;
    private int copies;
    private String directory = "";
    private int round;

    @Test
    void copiesOfLostStandbyOrLeaderAreCurrentWhenTheyBecomeValid() throws Exception {
        startTrio(Cluster.spec());
        for (int cut = 0; cut < CUTS; cut++) {
            String leader = cluster.leader().node();
            String victim = cut % 2 == 0 ? cluster.otherCandidate(leader) : leader;
            overwriteFiles();
            // The files and the snapshot share their chunks, so no write could outdate a copy.
            tools().run("mfsmakesnapshot", path().toString(), path() + "-snapshot");
            int lost = cutPower(victim);
            lab.powerOn(victim);
            assertThat(oldValidCopies(victim, lost)).isZero();
            cluster.restoreSteadyState();
        }
    }

    @Test
    void plainMooseFsCountsOldCopiesAsValid() throws Exception {
        startTrio(Cluster.spec().asBare());
        for (int cut = 0; cut < CUTS; cut++) {
            String victim = cut % 2 == 0 ? "m2" : "m3";
            overwriteFiles();
            int lost = cutPower(victim);
            lab.awaitChunkserverDisks(copies - 1, Cluster.TIMEOUT);
            lab.powerOn(victim);
            assertThat(oldValidCopies(victim, lost)).isPositive();
        }
    }

    /** The writer's mount is lost too, so its chunk stays locked for two minutes. */
    @Test
    void busyChunkIsRepairedWhileItIsLocked() throws Exception {
        startTrio(Cluster.spec());
        String victim = cluster.otherCandidate(cluster.leader().node());
        overwriteFiles();
        Path image = lab.mount(victim).resolve(directory).resolve("0");
        // The writes follow each other too closely for the mount to end its use of the chunk.
        String writer =
                "(while :; do printf 'busy%4092s'; sleep 0.02; done | dd of=\"$0\" bs=4096 seek=100 conv=notrunc)"
                        + " >/dev/null 2>&1 </dev/null &";
        cluster.on(victim, "sh", "-c", writer, image.toString());
        Await.until("the writer", Cluster.TIMEOUT, () -> countCopies(victim, "busy") > 0);
        int lost = cutPower(victim);
        lab.powerOn(victim);

        assertThat(oldValidCopies(victim, lost)).isZero();
        assertThat(countCopies(victim, "busy")).isOne();
    }

    @Test
    void chunkserverWithoutAgentIsRepairedByLeaderThatWasOffWhenItFailed() throws Exception {
        start(Cluster.spec().withHosts(2, 1, 2, 1), 2);
        String first = cluster.leader().node();
        String second = cluster.otherCandidate(first);
        overwriteFiles();
        lab.powerOff(second);
        int lost = cutPower("cs1");
        lab.powerOn(second);
        cluster.awaitHot(second);
        long epoch = cluster.leader().epoch();
        cluster.mfsha(first, "switchover", second);
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(second);
        lab.powerOn("cs1");
        assertThat(oldValidCopies("cs1", lost)).isZero();

        // The repair is not on the disk yet either.
        lost = cutPower("cs1");
        lab.powerOn("cs1");
        assertThat(oldValidCopies("cs1", lost)).isZero();
    }

    private void startTrio(LabSpec spec) throws Exception {
        start(spec.withHosts(3, 0, 0, 1), 3);
    }

    private void start(LabSpec spec, int copyCount) throws Exception {
        copies = copyCount;
        cluster = Cluster.prepare(spec);
        lab = cluster.lab();
        var site = new SmallSite(copies, 1, false, false, 0);
        if (lab.hosts(HostKind.CHUNKSERVER).isEmpty()) {
            site.prepare(lab);
        }
        HostDisk.FileSystem.EXT4.assign(lab);
        lab.startAll();
        site.complete(lab);
        if (!spec.bare()) {
            cluster.restoreSteadyState();
            Thread.sleep(WATCH_DELAY);
        }
    }

    /** The first overwrite can increase the version, so only the second is left unsynced. */
    private void overwriteFiles() throws Exception {
        directory = "round" + ++round;
        Files.createDirectory(path());
        write("old");
        write("old");
        HostDisk.syncChunks(lab);
        write("new");
    }

    private void write(String state) throws IOException {
        byte[] content =
                marker(state).repeat(FILE_BYTES / marker(state).length()).getBytes(ISO_8859_1);
        for (String name : files()) {
            try (var file = new RandomAccessFile(name, "rw")) {
                file.write(content);
                file.getFD().sync();
            }
        }
    }

    /** Returns the number of copies that have lost the last write. */
    private int cutPower(String victim) throws Exception {
        lab.powerOff(victim);
        int lost = countCopies(victim, marker("old"));
        assertThat(lost).as("copies that have lost flushed data").isPositive();
        return lost;
    }

    /** Waits until mfsmaster counts all copies as valid, and then counts those with old contents on the disk. */
    private int oldValidCopies(String victim, int lost) throws Exception {
        long start = System.nanoTime();
        // A host can boot before mfsmaster misses it. Its copies matter once the chunkserver has found them.
        Await.until("the scan of " + victim, Cluster.TIMEOUT, () -> hasScanned(victim));
        Await.until("all copies to be valid", Cluster.TIMEOUT, () -> validCopies() == (long) FILES * copies);
        int old = countCopies(victim, marker("old"));
        System.out.printf(
                "%s: %d of %d copies lost writes; %d old ones were valid, %d ms after the boot%n",
                victim,
                lost,
                FILES,
                old,
                Duration.ofNanos(System.nanoTime() - start).toMillis());
        if (!lab.spec().bare()) {
            assertThat(StoredChunk.findDefects(lab, List.of(directory), Duration.ZERO))
                    .isEmpty();
            assertThat(countCopies(victim, marker("new"))).isEqualTo(FILES);
            cluster.awaitLog(
                    cluster.leader().node(),
                    "admitted chunkserver " + lab.host(victim).address());
            cluster.log(cluster.leader().node())
                    .lines()
                    .filter(line -> line.contains("admitted chunkserver"))
                    .reduce((_, last) -> last)
                    .ifPresent(System.out::println);
        }
        return old;
    }

    private boolean hasScanned(String victim) throws IOException, InterruptedException {
        Host host = lab.host(victim);
        var address = new InetSocketAddress(host.address(), ChunkserverList.DEFAULT_PORT);
        return host.namespace().call(() -> {
            try (ChunkserverProbe probe = ChunkserverProbe.connect(address)) {
                return probe.disks() == ChunkserverProbe.Disks.READY;
            } catch (ConnectException _) {
                return false;
            }
        });
    }

    private long validCopies() throws IOException {
        return Pattern.compile("status:VALID")
                .matcher(tools().run("mfsfileinfo", files().toArray(String[]::new)))
                .results()
                .count();
    }

    private int countCopies(String name, String text) throws IOException {
        Host host = lab.host(name);
        Path disk = host.hasAgent() ? host.directory().resolve("chunkserver") : host.var("hdd");
        List<Path> found = new ArrayList<>();
        try (Stream<Path> all = Files.walk(disk)) {
            for (Path file : all.filter(each -> each.toString().matches(".*/chunk_\\w+\\.mfs"))
                    .toList()) {
                try {
                    if (Files.readString(file, ISO_8859_1).contains(text)) {
                        found.add(file);
                    }
                } catch (NoSuchFileException _) {
                    // The chunkserver has just changed its version.
                }
            }
        }
        return found.size();
    }

    private String marker(String state) {
        return "<" + state + " " + directory + ">";
    }

    private List<String> files() throws IOException {
        Path path = path();
        return IntStream.range(0, FILES)
                .mapToObj(number -> path.resolve("" + number).toString())
                .toList();
    }

    private Path path() throws IOException {
        return lab.host("client1").mountPoint().resolve(directory);
    }

    private ClientTools tools() throws IOException {
        return new ClientTools(lab.host("client1"));
    }
}

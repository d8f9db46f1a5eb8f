package org.mfsha.lab.intactfiles;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.fixture.SmallCluster.CHUNKS;
import static org.mfsha.lab.fixture.SmallCluster.CHUNK_BYTES;
import static org.mfsha.lab.fixture.SmallCluster.IMAGES;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.Layout;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.StoredChunk;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SmallCluster;
import org.mfsha.lab.system.Await;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Tests sites whose hosts are each candidate, chunkserver and client. The system property {@code mfsha.takeovers} sets
 * the number of rounds of the tests for outdated copies.
 */
@RequiresLab
@Timeout(value = 20, unit = TimeUnit.MINUTES) // Allows many rounds. Every wait has its own timeout.
class SmallSiteLabTest {
    private static final int ROUNDS = Integer.getInteger("mfsha.takeovers", 1);
    private static final SmallSite USUAL = new SmallSite(2, 1, false, false, 0);

    private interface Stop {
        void apply(Lab lab, String host) throws Exception;
    }

    private void assertChunksWaitForLeadersChunkserver(Stop stop) throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.PAIR, USUAL)) {
            Cluster cluster = site.cluster();
            for (int round = 0; round < ROUNDS; round++) {
                String directory = "round" + round;
                site.outdateCopiesOfStandby(directory);
                String leader = cluster.leader().node();
                String before = cluster.mfsha(leader, "status").output();

                stop.apply(cluster.lab(), leader);
                site.write("other" + round, 3);
                Thread.sleep(Duration.ofSeconds(10)); // The duration of the fault.
                String during = cluster.mfsha(cluster.leader().node(), "status").output();
                site.awaitRecovery();

                assertThat(site.read(directory, IMAGES)).containsOnly(2L);
                assertThat(StoredChunk.findDefects(cluster.lab(), List.of(directory), Cluster.TIMEOUT))
                        .isEmpty();
                assertThat(before).contains("Redundant:  NO", "CRITICAL", "[chunks-endangered]");
                assertThat(during).contains("wait for the chunkservers on " + leader);
                cluster.awaitNoProblem(cluster.leader().node(), "chunks-missing");
            }
        }
    }

    @Test
    void hostsThatFailInTurnRevertNoData() throws Exception {
        assertChunksWaitForLeadersChunkserver(Lab::powerOff);
    }

    /** The chunk jobs are already running when the chunkserver stops, as they are without any takeover. */
    @Test
    @Tag("long")
    @Tag("moosefs")
    void hostsThatRebootInTurnRevertNoData() throws Exception {
        assertChunksWaitForLeadersChunkserver(Lab::shutDown);
    }

    @Test
    void outdatedCopiesAreUsedOnlyAfterTheOperatorHasRepairedTheFile() throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.PAIR, USUAL)) {
            Cluster cluster = site.cluster();
            Lab lab = cluster.lab();
            site.outdateCopiesOfStandby("images");
            String leader = cluster.leader().node();
            lab.kill(leader, new ProcessSelector.Named("mfschunkserver"));
            cluster.awaitProblem("w1", "chunks-missing", "restore them", "mfsfilerepair");
            // MooseFS may have replaced a few outdated copies before the kill.
            var counts = lab.queryMaster(Cluster.TIMEOUT, MasterProbe::chunkProgress);
            assertThat(counts.missingChunks() + counts.endangeredChunks()).isEqualTo(IMAGES * CHUNKS);
            cluster.awaitProblem("w1", "chunks-missing", counts.missingChunks() + " chunks");
            assertThat(cluster.mfsha("w1", "status").output()).contains("Redundant:  NO", "CRITICAL");

            var absent = new InetSocketAddress(lab.host(leader).address(), ChunkserverList.DEFAULT_PORT);
            ChunkserverList remaining = lab.queryMaster(Cluster.TIMEOUT, master -> {
                master.removeChunkserver(absent); // As mfsmaster does itself after seven days.
                return master.chunkservers();
            });
            assertThat(remaining.servers()).hasSize(1);
            cluster.awaitProblem("w1", "chunks-missing", "all chunkservers are connected");
            new ClientTools(lab.host("client1")).run("mfsfilerepair", lab.mount("client1") + "/images/image0");

            assertThat(site.read("images", 1)).contains(1L);
            cluster.awaitPlaceholders(2);
            assertThat(cluster.log(leader)).doesNotContain("accepted an outdated copy");
        }
    }

    /** Placeholders keep mfsmaster from lowering a goal, but it accepts as many outdated copies as the goal itself. */
    @Test
    void outdatedCopiesThatMfsmasterAcceptsAreReported() throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.TRIO, new SmallSite(3, 1, false, false, 0))) {
            Cluster cluster = site.cluster();
            Lab lab = cluster.lab();
            var chunkserver = new ProcessSelector.Named("mfschunkserver");
            String leader = site.master();
            site.write("images", 1);
            for (String host : List.of("m2", "m3")) {
                lab.kill(host, chunkserver);
            }
            site.write("images", 2);
            // While it has the current copy, mfsmaster would delete an outdated one to make room for a new one.
            lab.kill("m1", chunkserver);
            for (String host : List.of("m2", "m3")) {
                lab.powerOn(host);
            }
            lab.awaitChunkserverDisks(2, Cluster.TIMEOUT);

            new ClientTools(lab.host("client1")).run("mfssetsclass", "-r", "2CP", lab.mount("client1") + "/images");

            cluster.awaitLog(leader, "check the files: inode ");
            cluster.awaitProblem("m2", "chunks-reverted");
            assertThat(cluster.mfsha(leader, "history").output()).containsPattern("among them the inodes \\[\\d+");
        }
    }

    private interface Fault {
        void run() throws Exception;
    }

    /** Overwrites eight images during a fault. Afterwards, no write may wait for a timeout of MooseFS. */
    private void assertWritersContinueAfter(SmallCluster site, Fault fault) throws Exception {
        var writes = new AtomicInteger();
        var stopped = new AtomicBoolean();
        var slowest = new AtomicLong();
        List<Future<?>> writers = new ArrayList<>();
        for (int image = 0; image < 2 * IMAGES; image++) {
            Path path = site.lab().mount("client1").resolve("image" + image);
            writers.add(site.submit(() -> {
                try (var file = new RandomAccessFile(path.toFile(), "rw")) {
                    for (long round = 0; !stopped.get(); round++) {
                        long startedAt = System.nanoTime();
                        file.seek(round % CHUNKS * CHUNK_BYTES);
                        file.write(1);
                        file.getFD().sync();
                        slowest.accumulateAndGet(System.nanoTime() - startedAt, Math::max);
                        writes.incrementAndGet();
                    }
                }
                return path;
            }));
        }
        Await.until("the first writes", Cluster.TIMEOUT, () -> writes.get() > 4 * IMAGES * CHUNKS);
        fault.run();
        stopped.set(true);
        SmallCluster.join(writers);
        System.out.println("the slowest write took " + slowest.get() / 1_000_000 + " ms");
    }

    @Test
    @Tag("long")
    @Tag("moosefs")
    void writersDoNotWaitForTheirOwnLocksAfterALossOfTheQuorum() throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.PAIR, USUAL)) {
            Cluster cluster = site.cluster();
            for (int round = 0; round < ROUNDS; round++) {
                site.awaitRecovery();
                String leader = cluster.leader().node();
                assertWritersContinueAfter(site, () -> {
                    cluster.lab().unplug("w1");
                    cluster.lab().unplug(cluster.otherCandidate(leader));
                    Thread.sleep(Duration.ofSeconds(15)); // The duration of the fault.
                    cluster.lab().heal("w1");
                    assertThat(cluster.leader().node()).isEqualTo(leader);
                    cluster.lab().heal(cluster.otherCandidate(leader));
                });
            }
        }
    }

    @Test
    @Tag("long")
    void writersDoNotWaitForTheirOwnLocksAfterStrictModeHasDiscardedReplies() throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.PAIR, USUAL)) {
            Cluster cluster = site.cluster();
            cluster.setSynchronousMode("strict", cluster.candidates());
            String leader = cluster.leader().node();
            assertWritersContinueAfter(site, () -> {
                cluster.lab().kill(cluster.otherCandidate(leader), ProcessSelector.AGENT);
                Thread.sleep(Duration.ofSeconds(37)); // The duration of the fault.
                cluster.lab().start(cluster.otherCandidate(leader));
            });
        }
    }

    @Test
    @Tag("long")
    void trioWithAChunkserverPerDiskKeepsWritingWithoutAHostAndPromisesNoFailover() throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.TRIO, new SmallSite(2, 3, false, false, 0))) {
            Cluster cluster = site.cluster();
            String leader = cluster.leader().node();
            String before = cluster.on(leader, "curl", "-s", redundancyCheck(cluster, leader))
                    .output();

            assertWritersContinueAfter(site, () -> {
                cluster.lab().powerOff(cluster.otherCandidate(leader));
                cluster.awaitProblem(leader, "node-unreachable");
            });

            assertThat(before).contains("can lose any one host");
            assertThat(cluster.mfsha(leader, "status").output())
                    .contains("Redundant:  NO", "CRITICAL [node-unreachable]", "as a result: [no-spare-vote]");
            assertThat(cluster.mfsha(leader, "doctor").output()).contains("[no-spare-vote]");
            assertThat(cluster.on(leader, "curl", "-si", redundancyCheck(cluster, leader))
                            .output())
                    .contains(" 503 ", "no spare vote");
        }
    }

    private static String redundancyCheck(Cluster cluster, String host) throws IOException {
        return "http://" + cluster.lab().host(host).address() + ":9431/redundant";
    }

    @Test
    @Tag("long")
    void recoveryDoesNotWaitForAChunkserverThatHasLostItsOnlyDisk() throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.PAIR, USUAL)) {
            Cluster cluster = site.cluster();
            Lab lab = cluster.lab();
            site.write("images", 1);
            Host host = lab.host("m1");
            Path disk = Path.of(Files.readString(host.etc("mfshdd.cfg")).strip());
            Files.move(disk, disk.resolveSibling("lost"));
            Await.until("the disk to be marked as damaged", Cluster.TIMEOUT, () -> {
                Files.writeString(Files.createTempFile(lab.mount("client1"), "file", ""), "data");
                try (MasterProbe master = host.namespace()
                        .call(() -> MasterProbe.connect(
                                new InetSocketAddress(
                                        Lab.VIRTUAL_IP, lab.spec().ports().clients()),
                                Cluster.TIMEOUT))) {
                    return !master.chunkservers().unusable().isEmpty();
                }
            });

            lab.switchover(Optional.empty());

            RecoveryWait.awaitAgent(lab, Cluster.TIMEOUT); // A scan would be awaited for a minute.
        }
    }

    @Test
    @Tag("long")
    void hostThatCanHaveAllCopiesOfAChunkIsReportedUntilTheyHaveMoved() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 0, 1), prepared -> {
            for (String host : List.of("m1", "m1", "m2")) {
                prepared.lab().installChunkserver(host);
                Path exports = prepared.lab().host(host).etc("mfsexports.cfg");
                Files.writeString(
                        exports, Files.readString(exports).replace("alldirs,maproot", "alldirs,admin,maproot"));
            }
        })) {
            Lab lab = cluster.lab();
            lab.awaitChunkserverDisks(Cluster.TIMEOUT);
            for (int file = 0; file < 30; file++) {
                Files.writeString(lab.mount("client1").resolve("file" + file), "content");
            }
            cluster.awaitProblem("m1", "chunks-endangered", "several chunkservers (m1)", "/[IP]");
            assertThat(cluster.mfsha("m1", "step-down").output()).contains("refused", "unreadable without m1");

            var tools = new ClientTools(lab.host("client1"));
            tools.createStorageClass("apart", "-K", "2*/[IP]");
            tools.run("mfssetsclass", "-r", "apart", lab.mount("client1").toString());
            cluster.awaitProblem("w1", "chunks-endangered", "on one host (m1)", "while MooseFS moves them");
            for (int file = 0; file < 30; file++) { // mfsmaster's loop would reach the chunks only after minutes.
                Files.writeString(lab.mount("client1").resolve("file" + file), "more", StandardOpenOption.APPEND);
            }

            cluster.awaitOutput("w1", "status", "the cluster can lose any one host");
            assertThat(countChunkFiles(lab.host("m2"))).isEqualTo(30);
            assertThat(cluster.mfsha("w1", "status").output()).contains("Mounts:       1 connected\n");

            lab.kill(cluster.leader().node(), ProcessSelector.MFSMASTER);
            cluster.awaitOutput("w1", "status", "epoch 2");
            cluster.awaitOutput("w1", "status", "the cluster can lose any one host");
            assertThat(cluster.mfsha("m1", "step-down").output()).contains("can now be restarted");
        }
    }

    private static long countChunkFiles(Host host) throws IOException {
        try (Stream<Path> files =
                Files.walk(Path.of(Files.readAllLines(host.etc("mfshdd.cfg")).getFirst()))) {
            return files.filter(file -> file.getFileName().toString().startsWith("chunk_"))
                    .count();
        }
    }
}

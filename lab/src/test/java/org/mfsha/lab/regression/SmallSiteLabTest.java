package org.mfsha.lab.regression;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.Layout;
import org.mfsha.lab.Link;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.StoredChunk;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.failover.Cluster;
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
    private static final long CHUNK_BYTES = 1 << 26;
    private static final int IMAGES = 4;
    private static final int CHUNKS = 15;

    /** The shortest time that MooseFS allows for a pass over all chunks. It then examines one of ours per second. */
    private static final Duration CHUNK_LOOP = Duration.ofSeconds(60);

    /** CLTOMA_CSSERV_COMMAND: {@code command:8 ip:32 port:16}. The command 0 removes the chunkserver from the list. */
    private static final int CHUNKSERVER_COMMAND = 524;

    private final ExecutorService threads =
            Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());

    @AfterEach
    void stopThreads() {
        threads.shutdownNow();
    }

    private static Cluster start(Layout layout, SmallSite site) throws Exception {
        Cluster cluster =
                Cluster.start(Cluster.spec().withHosts(layout.candidates(), layout.witnesses(), 0, 1), prepared -> {
                    site.prepare(prepared.lab());
                    for (Host host : prepared.lab().hosts(HostKind.CANDIDATE)) {
                        Files.writeString(
                                host.etc("mfsmaster.cfg"),
                                "CHUNKS_LOOP_MIN_TIME = " + CHUNK_LOOP.toSeconds() + "\n",
                                StandardOpenOption.APPEND);
                    }
                });
        try {
            site.complete(cluster.lab());
            awaitRecovery(cluster);
            return cluster;
        } catch (Exception e) {
            cluster.close();
            throw e;
        }
    }

    private static void awaitRecovery(Cluster cluster) throws Exception {
        cluster.restoreSteadyState();
        cluster.lab().awaitChunkserverDisks(Cluster.TIMEOUT);
        RecoveryWait.awaitAgent(cluster.lab(), Cluster.TIMEOUT);
    }

    /** Starts to write a number to each chunk of the images in a directory, with one thread for each image. */
    private List<Future<?>> startWriting(Path directory, long offset, long value) throws IOException {
        Files.createDirectories(directory);
        return IntStream.range(0, IMAGES)
                .<Future<?>>mapToObj(image -> threads.submit(() -> {
                    try (var file = new RandomAccessFile(
                            directory.resolve("image" + image).toFile(), "rw")) {
                        for (int chunk = 0; chunk < CHUNKS; chunk++) {
                            file.getChannel()
                                    .write(
                                            ByteBuffer.allocate(Long.BYTES).putLong(0, value),
                                            chunk * CHUNK_BYTES + offset);
                            file.getFD().sync();
                        }
                    }
                    return value;
                }))
                .toList();
    }

    private static void join(List<Future<?>> tasks) throws Exception {
        for (Future<?> task : tasks) {
            task.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    private void write(Cluster cluster, String directory, long value) throws Exception {
        join(startWriting(cluster.lab().mount("client1").resolve(directory), 0, value));
    }

    /** Reads the number in each chunk of some images through a new mount. */
    private List<Long> read(Cluster cluster, String directory, int images) throws Exception {
        try (var fresh = cluster.lab().mountTemporarily("client1")) {
            return threads.submit(() -> {
                        List<Long> values = new ArrayList<>();
                        for (int image = 0; image < images; image++) {
                            try (var file =
                                    new RandomAccessFile(fresh.path() + "/" + directory + "/image" + image, "r")) {
                                for (int chunk = 0; chunk < CHUNKS; chunk++) {
                                    file.seek(chunk * CHUNK_BYTES);
                                    values.add(file.readLong());
                                }
                            }
                        }
                        return values;
                    })
                    .get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    /** Overwrites the number 1 with 2 while the standby's host is down, and returns when that host is back. */
    private void outdateCopiesOfStandby(Cluster cluster, String directory) throws Exception {
        awaitRecovery(cluster);
        write(cluster, directory, 1);
        cluster.lab().shutDown(cluster.otherCandidate(cluster.leader().node()));
        write(cluster, directory, 2);
        awaitRecovery(cluster);
    }

    private interface Stop {
        void apply(Lab lab, String host) throws Exception;
    }

    private void assertChunksWaitForLeadersChunkserver(Stop stop) throws Exception {
        try (Cluster cluster = start(Layout.PAIR, USUAL)) {
            for (int round = 0; round < ROUNDS; round++) {
                String directory = "round" + round;
                outdateCopiesOfStandby(cluster, directory);
                String leader = cluster.leader().node();
                String before = cluster.mfsha(leader, "status").output();

                stop.apply(cluster.lab(), leader);
                write(cluster, "other" + round, 3);
                Thread.sleep(Duration.ofSeconds(10)); // The duration of the fault.
                String during = cluster.mfsha(cluster.leader().node(), "status").output();
                awaitRecovery(cluster);

                assertThat(read(cluster, directory, IMAGES)).containsOnly(2L);
                assertThat(StoredChunk.findDefects(cluster.lab(), List.of(directory), Cluster.TIMEOUT))
                        .isEmpty();
                assertThat(before).contains("Redundant:  NO", "CRITICAL [chunks-endangered]");
                assertThat(during)
                        .contains("wait for the chunkservers on "
                                + cluster.lab().host(leader).address());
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
    void outdatedCopiesAreAcceptedOnlyAtTheOperatorsRequestAndAreThenReported() throws Exception {
        try (Cluster cluster = start(Layout.PAIR, USUAL)) {
            Lab lab = cluster.lab();
            outdateCopiesOfStandby(cluster, "images");
            String leader = cluster.leader().node();
            lab.kill(leader, new ProcessSelector.Named("mfschunkserver"));
            cluster.awaitProblem("w1", "chunks-missing", "paused until then", "mfsfilerepair");
            cluster.awaitProblem("w1", "chunks-endangered", IMAGES * CHUNKS + " chunks");

            new ClientTools(lab.host("client1")).run("mfsfilerepair", lab.mount("client1") + "/images/image0");
            assertThat(cluster.log(leader)).doesNotContain("accepted an outdated copy");
            removeChunkserverFromList(lab, leader);

            assertThat(read(cluster, "images", 1)).contains(1L);
            cluster.awaitLog(leader, "check the files [/images/image");
            cluster.awaitProblem("w1", "chunks-reverted");
            assertThat(cluster.mfsha(leader, "history").output()).containsPattern("among them the inodes \\[\\d+");
        }
    }

    private static void removeChunkserverFromList(Lab lab, String host) throws Exception {
        var request = ByteBuffer.allocate(15)
                .putInt(CHUNKSERVER_COMMAND)
                .putInt(7)
                .put((byte) 0)
                .put(InetAddress.ofLiteral(lab.host(host).address()).getAddress())
                .putShort((short) ChunkserverList.DEFAULT_PORT);
        try (Socket socket = lab.host("client1")
                .namespace()
                .call(() -> new Socket(Lab.VIRTUAL_IP, lab.spec().ports().clients()))) {
            socket.setSoTimeout((int) Cluster.TIMEOUT.toMillis());
            socket.getOutputStream().write(request.array());
            assertThat(socket.getInputStream().read())
                    .as("the start of a reply")
                    .isZero();
        }
    }

    @Test
    @Tag("long")
    void versionThatReachedOnlyTheIsolatedLeadersChunkserverIsNotUsedAgain() throws Exception {
        try (Cluster cluster = start(Layout.PAIR, new SmallSite(2, 1, false, true, 0))) {
            Lab lab = cluster.lab();
            for (int round = 0; round < ROUNDS; round++) {
                String directory = "round" + round;
                write(cluster, directory, 1);
                lab.switchover(Optional.empty()); // The next write to each chunk then increases its version.
                awaitRecovery(cluster);
                AgentStatus leader = cluster.leader();
                Path local = lab.mount(leader.node()).resolve(directory);

                Link.of(lab.host(leader.node())).unplug();
                startWriting(local, Long.BYTES, 9);
                String successor = cluster.awaitLeaderAbove(leader.epoch()).node();
                lab.kill(leader.node(), new ProcessSelector.Named("mfsmount"));
                for (Host host : lab.hosts()) {
                    // MooseFS would reuse its idle connections after the fault, and then wait for TCP's backoff.
                    cluster.on(host.name(), "ss", "--kill", "--tcp", "dport", "=", "9422");
                }
                List<Future<?>> moved = startWriting(lab.mount("client1").resolve(directory), 0, 2);
                Thread.sleep(CHUNK_LOOP.plusSeconds(90)); // The fault outlasts the chunk locks, and a pass of the loop.
                String during = cluster.mfsha(successor, "status").output();
                awaitRecovery(cluster);
                join(moved);

                assertThat(StoredChunk.findDefects(lab, List.of(directory), Duration.ofSeconds(5)))
                        .isEmpty();
                assertThat(read(cluster, directory, IMAGES)).containsOnly(2L);
                assertThat(during).contains(IMAGES + " chunks wait for the chunkservers");
            }
        }
    }

    private interface Fault {
        void run() throws Exception;
    }

    /** Overwrites eight images during a fault. Afterwards, no write may wait for a timeout of MooseFS. */
    private void assertWritersContinueAfter(Cluster cluster, Fault fault) throws Exception {
        var writes = new AtomicInteger();
        var stopped = new AtomicBoolean();
        var slowest = new AtomicLong();
        List<Future<?>> writers = new ArrayList<>();
        for (int image = 0; image < 2 * IMAGES; image++) {
            Path path = cluster.lab().mount("client1").resolve("image" + image);
            writers.add(threads.submit(() -> {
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
        join(writers);
        System.out.println("the slowest write took " + slowest.get() / 1_000_000 + " ms");
    }

    @Test
    @Tag("long")
    @Tag("moosefs")
    void writersDoNotWaitForTheirOwnLocksAfterALossOfTheQuorum() throws Exception {
        try (Cluster cluster = start(Layout.PAIR, USUAL)) {
            for (int round = 0; round < ROUNDS; round++) {
                awaitRecovery(cluster);
                String leader = cluster.leader().node();
                assertWritersContinueAfter(cluster, () -> {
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
        try (Cluster cluster = start(Layout.PAIR, USUAL)) {
            cluster.setSynchronousMode("strict", cluster.candidates());
            String leader = cluster.leader().node();
            assertWritersContinueAfter(cluster, () -> {
                cluster.lab().kill(cluster.otherCandidate(leader), ProcessSelector.AGENT);
                Thread.sleep(Duration.ofSeconds(37)); // The duration of the fault.
                cluster.lab().start(cluster.otherCandidate(leader));
            });
        }
    }

    @Test
    @Tag("long")
    void trioWithAChunkserverPerDiskKeepsWritingWithoutAHostAndPromisesNoFailover() throws Exception {
        try (Cluster cluster = start(Layout.TRIO, new SmallSite(2, 3, false, false, 0))) {
            String leader = cluster.leader().node();
            String before = cluster.on(leader, "curl", "-s", redundancyCheck(cluster, leader))
                    .output();

            assertWritersContinueAfter(cluster, () -> {
                cluster.lab().powerOff(cluster.otherCandidate(leader));
                cluster.awaitProblem(leader, "node-unreachable");
            });

            assertThat(before).contains("can lose any one host");
            assertThat(cluster.mfsha(leader, "status").output()).contains("Redundant:  NO", "CRITICAL [no-spare-vote]");
            assertThat(cluster.mfsha(leader, "doctor").output()).contains("[no-spare-vote]");
            assertThat(cluster.on(leader, "curl", "-si", redundancyCheck(cluster, leader))
                            .output())
                    .contains(" 503 ", "no-spare-vote");
        }
    }

    private static String redundancyCheck(Cluster cluster, String host) throws IOException {
        return "http://" + cluster.lab().host(host).address() + ":9431/redundant";
    }

    @Test
    @Tag("long")
    void recoveryDoesNotWaitForAChunkserverThatHasLostItsOnlyDisk() throws Exception {
        try (Cluster cluster = start(Layout.PAIR, USUAL)) {
            Lab lab = cluster.lab();
            write(cluster, "images", 1);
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
    void hostThatCanHaveAllCopiesOfAChunkIsReported() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 0, 0), prepared -> {
            for (String host : List.of("m1", "m1", "m2")) {
                prepared.lab().installChunkserver(host);
            }
        })) {
            cluster.awaitProblem("w1", "chunks-endangered", "CHUNKS_UNIQUE_MODE");

            Files.writeString(
                    cluster.lab().host("m1").etc("mfsmaster.cfg"),
                    "CHUNKS_UNIQUE_MODE = 1\n",
                    StandardOpenOption.APPEND);
            assertThat(cluster.mfsha("m1", "apply").exit()).isZero();

            cluster.awaitNoProblem("w1", "chunks-endangered");
        }
    }
}

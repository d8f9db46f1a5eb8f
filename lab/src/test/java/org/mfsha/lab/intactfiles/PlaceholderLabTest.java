package org.mfsha.lab.intactfiles;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.Layout;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SiteHistory;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.StoredChunk;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SmallCluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.wire.MasterProbe;

/** Tests that the placeholder chunkservers are there when they are needed, and that they do no harm. */
@RequiresLab
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class PlaceholderLabTest {
    private static final SmallSite PAIR = new SmallSite(2, 1, false, false, 0);
    private static final ProcessSelector CHUNKSERVER = new ProcessSelector.Named("mfschunkserver");

    /** mfsmaster fails a request that has waited this long for a chunk (matoclserv.c, CHUNK_WAIT_TIMEOUT). */
    private static final Duration LOCK_WAIT_TIMEOUT = Duration.ofSeconds(30);

    /** Ends a hang. On a busy machine, hundreds of quick appends together can take longer than one lock wait. */
    private static final Duration ALL_APPENDS_TIMEOUT = Duration.ofMinutes(4);

    /** Covers the rest of one pass of the chunk loop, and two further ones. */
    private static final Duration THREE_LOOPS =
            Cluster.CHUNK_LOOP.multipliedBy(3).plus(Cluster.TIMEOUT);

    private static Path disk(Host host) throws IOException {
        return Path.of(Files.readAllLines(host.etc("mfshdd.cfg")).getFirst());
    }

    private static long countChunkFiles(Path disk) throws IOException {
        try (Stream<Path> folders = Files.list(disk)) {
            return folders.filter(folder -> folder.getFileName().toString().length() == 2)
                    .mapToLong(folder -> folder.toFile().list((_, name) -> name.startsWith("chunk_")).length)
                    .sum();
        }
    }

    /** Plain MooseFS is the control. The times are only printed. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void absenceBesideALongLostChunkStopsNoDeletion(boolean plain) throws Exception {
        SmallSite old = PAIR.withHistory(new SiteHistory(false, true, false));
        try (SmallCluster site =
                plain ? SmallCluster.startPlain(Layout.PAIR, old) : SmallCluster.start(Layout.PAIR, old)) {
            Lab lab = site.lab();
            String master = site.master();
            Path images = lab.mount("client1").resolve("images");
            site.write("images", 1);
            lab.powerOff(site.cluster().otherCandidate(master));
            Await.until(
                    "mfsmaster to notice the absence",
                    Cluster.TIMEOUT,
                    () -> !site.cluster().chunkservers().allConnected());

            var stopped = new AtomicBoolean();
            var slowest = new AtomicLong();
            List<Future<?>> appenders = new ArrayList<>();
            for (Path log : createSharedLog(lab, master)) {
                appenders.add(site.submit(() -> append(log, stopped, slowest)));
            }
            long startedAt = System.nanoTime();
            for (int image = 0; image < SmallCluster.IMAGES; image++) {
                // A removed file would first stay in the trash, or among the open files, for minutes.
                Files.write(images.resolve("image" + image), new byte[0]);
            }
            try {
                Await.until(
                        "the deletion of the images' chunks",
                        THREE_LOOPS,
                        () -> countChunkFiles(disk(lab.host(master))) <= 1); // The log has one.
            } finally {
                stopped.set(true);
                System.out.printf(
                        "RESULT %s: the wait for free space took %.0f s, and the slowest append %.1f s%n",
                        plain ? "plain" : "mfsha", (System.nanoTime() - startedAt) / 1e9, slowest.get() / 1e9);
            }
            SmallCluster.join(appenders);

            if (!plain) {
                assertThat(site.cluster().mfsha(master, "status").output()).contains("[chunks-missing]");
                assertThat(site.cluster().log(master)).containsOnlyOnce("chunk replication is enabled");
            }
        }
    }

    /**
     * Creates an empty log, and returns its paths on client1 and on another host. If two mounts opened a new file with
     * {@code O_CREAT} at the same moment, one could fail with {@code EEXIST}.
     */
    private static List<Path> createSharedLog(Lab lab, String otherHost) throws Exception {
        return List.of(
                Files.createFile(lab.mount("client1").resolve("log")),
                lab.mount(otherHost).resolve("log"));
    }

    private static Path append(Path log, AtomicBoolean stopped, AtomicLong slowestNanos) throws Exception {
        try (var out = new FileOutputStream(log.toFile(), true)) {
            while (!stopped.get()) {
                long startedAt = System.nanoTime();
                out.write(new byte[64]);
                out.getFD().sync();
                slowestNanos.accumulateAndGet(System.nanoTime() - startedAt, Math::max);
                Thread.sleep(Duration.ofMillis(20)); // The application's own work.
            }
        }
        return log;
    }

    /** mfsmaster would keep a written chunk in its repair queue, and not wake the requests for its lock. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sharedAppendsDoNotWaitForATimeoutDuringAnAbsenceWithLabelsOrUniqueMode(boolean labels) throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.PAIR, PAIR, "CHUNKS_UNIQUE_MODE = " + (labels ? 0 : 1))) {
            Lab lab = site.lab();
            String leader = site.master();
            String standby = site.cluster().otherCandidate(leader);
            if (labels) {
                useLabels(lab);
            }
            site.write("images", 1);
            site.cluster().awaitPlaceholders(2);

            lab.kill(standby, CHUNKSERVER);
            site.cluster().awaitProblem(leader, "chunks-endangered");
            var slowest = new AtomicLong();
            List<Future<?>> appenders = new ArrayList<>();
            for (Path log : createSharedLog(lab, leader)) {
                appenders.add(site.submit(() -> appendAndClose(log, slowest, 200)));
            }
            for (Future<?> appender : appenders) {
                appender.get(ALL_APPENDS_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
            System.out.printf("RESULT the slowest append took %.1f s%n", slowest.get() / 1e9);
            assertThat(Duration.ofNanos(slowest.get())).isLessThan(LOCK_WAIT_TIMEOUT);

            site.write("images", 2);
            site.awaitRecovery();
            site.cluster().awaitPlaceholders(2);
            lab.kill(leader, CHUNKSERVER);
            site.cluster().awaitProblem(leader, "placeholders-interfere", "start any absent chunkserver");
            site.awaitRecovery();
            assertThat(site.read("images", SmallCluster.IMAGES)).containsOnly(2L);
        }
    }

    /** The appends continue while the chunkserver stops. Plain MooseFS is the control. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sharedAppendsDoNotWaitForATimeoutWhenAChunkserverOfASeparatingClassStops(boolean plain) throws Exception {
        try (SmallCluster site =
                plain ? SmallCluster.startPlain(Layout.PAIR, PAIR) : SmallCluster.start(Layout.PAIR, PAIR)) {
            Lab lab = site.lab();
            var tools = new ClientTools(lab.host("client1"));
            tools.createStorageClass("apart", "-K", "2*/[IP]");
            tools.run("mfssetsclass", "apart", lab.mount("client1").toString());
            String master = site.master();
            List<Path> logs = createSharedLog(lab, master);
            List<Duration> waits = new ArrayList<>();
            for (int round = 0; round < Integer.getInteger("mfsha.rounds", 3); round++) {
                Files.write(logs.getFirst(), new byte[64]);
                if (!plain) {
                    site.cluster().awaitPlaceholders(2);
                }
                var slowest = new AtomicLong();
                var stopped = new AtomicBoolean();
                List<Future<?>> appenders = new ArrayList<>();
                for (Path log : logs) {
                    appenders.add(site.submit(() -> {
                        while (!stopped.get()) {
                            var _ = appendAndClose(log, slowest, 1);
                        }
                        return log;
                    }));
                }
                long pid = lab.processes(site.cluster().otherCandidate(master), CHUNKSERVER)
                        .getFirst()
                        .pid();
                Commands.run("kill", Long.toString(pid));
                Thread.sleep(Duration.ofSeconds(10)); // The duration of the fault.
                stopped.set(true);
                SmallCluster.join(appenders);
                waits.add(Duration.ofMillis(slowest.get() / 1_000_000));
                lab.start(site.cluster().otherCandidate(master));
                site.awaitRecovery();
            }
            System.out.printf("RESULT %s: the slowest appends took %s%n", plain ? "plain" : "mfsha", waits);
            assertThat(waits).allMatch(wait -> plain || wait.compareTo(LOCK_WAIT_TIMEOUT) < 0);
        }
    }

    private static void useLabels(Lab lab) throws Exception {
        for (Host host : lab.chunkserverHosts()) {
            String label = host.name().equals("m1") ? "A" : "B";
            Files.writeString(host.etc("mfschunkserver.cfg"), "LABELS = " + label + "\n", StandardOpenOption.APPEND);
            reloadChunkserver(lab, host);
        }
        Await.until(
                "the labels",
                Cluster.TIMEOUT,
                () -> lab.queryMaster(Cluster.TIMEOUT, MasterProbe::chunkservers).servers().stream()
                        .allMatch(server -> server.labels() != 0));
        var tools = new ClientTools(lab.host("client1"));
        tools.createStorageClass("ab", "-K", "A,B");
        tools.run("mfssetsclass", "ab", lab.mount("client1").toString());
    }

    private static void reloadChunkserver(Lab lab, Host host) throws Exception {
        long pid = lab.processes(host.name(), CHUNKSERVER).getFirst().pid();
        Commands.run("kill", "-HUP", Long.toString(pid));
    }

    private static Path appendAndClose(Path log, AtomicLong slowestNanos, int times) throws IOException {
        for (int count = 0; count < times && slowestNanos.get() < LOCK_WAIT_TIMEOUT.toNanos(); count++) {
            long startedAt = System.nanoTime();
            Files.write(log, new byte[64], StandardOpenOption.APPEND);
            slowestNanos.accumulateAndGet(System.nanoTime() - startedAt, Math::max);
        }
        return log;
    }

    @Test
    void markedDiskOfAPairIsEmptiedToAnotherDiskOfItsChunkserver() throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.PAIR, PAIR)) {
            site.write("images", 1);
            site.cluster().awaitPlaceholders(2);
            Host host = site.lab().host("m2");
            Path old = disk(host);
            Path replacement = Files.createDirectory(old.resolveSibling("replacement"));
            Files.setOwner(replacement, Files.getOwner(old));

            Files.writeString(host.etc("mfshdd.cfg"), "*" + old + "\n" + replacement + "\n");
            reloadChunkserver(site.lab(), host);

            Await.until(
                    "all copies on the new disk",
                    THREE_LOOPS,
                    () -> countChunkFiles(replacement) == SmallCluster.IMAGES * SmallCluster.CHUNKS);
            site.cluster().awaitPlaceholders(2);
            assertThat(site.read("images", SmallCluster.IMAGES)).containsOnly(1L);
        }
    }

    /** The real chunkservers disconnect meanwhile. With a forced timeout, the placeholders need their keep-alives. */
    @Test
    void placeholdersOutlastALongWaitForAStandby() throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.PAIR, PAIR, "MATOCS_FORCE_TIMEOUT = 10")) {
            Lab lab = site.lab();
            Cluster cluster = site.cluster();
            site.write("images", 1);
            site.cluster().awaitPlaceholders(2);
            String leader = site.master();
            cluster.setSynchronousMode("strict", cluster.candidates());
            lab.kill(cluster.otherCandidate(leader), ProcessSelector.AGENT);
            Path file = lab.mount("client1").resolve("file");
            Future<Path> held = site.submit(() -> Files.createFile(file));

            Thread.sleep(Duration.ofSeconds(40)); // The interposer closes a held chunkserver after 35 s.
            cluster.setSynchronousMode("on", List.of(leader));

            assertHasKeptPlaceholders(site, leader);
            held.cancel(true);
        }
    }

    @Test
    void placeholdersOutlastAFrozenAgent() throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.PAIR, PAIR)) {
            Cluster cluster = site.cluster();
            site.write("images", 1);
            cluster.awaitPlaceholders(2);
            String leader = site.master();

            // Without the pause, the lease would expire for so long that the agent replaces mfsmaster.
            assertThat(cluster.mfsha(leader, "pause")).returns(0, Commands.Result::exit);
            site.lab().freezeFor(leader, ProcessSelector.AGENT, Duration.ofSeconds(15));
            assertThat(cluster.mfsha(leader, "resume")).returns(0, Commands.Result::exit);

            assertHasKeptPlaceholders(site, leader);
        }
    }

    private static void assertHasKeptPlaceholders(SmallCluster site, String leader) throws Exception {
        site.cluster().awaitPlaceholders(2);
        assertThat(site.master()).isEqualTo(leader);
        assertThat(site.cluster().log(leader))
                .containsOnlyOnce("placeholder chunkserver")
                .contains("now has 2 placeholder");
    }

    @Test
    void placeholdersFollowTheSizeOfTheSiteAndKnowTheAuthCode() throws Exception {
        String setting = "AUTH_CODE = sesame\n";
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 4, 1), prepared -> {
            for (Host host : prepared.lab().hosts(HostKind.CANDIDATE)) {
                Files.writeString(host.etc("mfsmaster.cfg"), setting, StandardOpenOption.APPEND);
            }
            for (Host host : prepared.lab().chunkserverHosts()) {
                Files.writeString(host.etc("mfschunkserver.cfg"), setting, StandardOpenOption.APPEND);
            }
        })) {
            Lab lab = cluster.lab();
            lab.awaitChunkserverDisks(Cluster.TIMEOUT);
            Files.createDirectory(lab.mount("client1").resolve("files"));
            Files.writeString(lab.mount("client1").resolve("files/file"), "data");

            lab.kill("cs1", CHUNKSERVER);
            cluster.awaitPlaceholders(2);
            lab.switchover(Optional.empty());
            cluster.awaitPlaceholders(2);
            lab.start("cs1");
            cluster.awaitPlaceholders(0);

            assertThat(StoredChunk.findDefects(lab, List.of("files"), Cluster.TIMEOUT))
                    .isEmpty();
        }
    }

    @Test
    void restoredMetadataListsOnlyTheRealChunkservers() throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.PAIR, PAIR)) {
            site.write("images", 1);
            site.cluster().awaitPlaceholders(2);
            site.write("images", 2);
            Path into = site.lab().spec().directory().resolve("restored");

            Commands.Result result =
                    site.cluster().mfsha(site.master(), "restore", "--latest", "--into", into.toString());

            assertThat(result.exit()).as(result.output()).isZero();
            List<Long> ports = new ArrayList<>();
            new TolerantReader().read(MetadataFile.open(into.resolve("metadata.mfs")), "CSDB", entry -> {
                ports.add(entry.value("port"));
            });
            assertThat(ports).containsExactly(9422L, 9422L);
        }
    }

    @Test
    void clientsWaitForPlaceholdersThatTheFirewallBlocksAndTheLeaderSwitchesOver() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 2, 1))) {
            Lab lab = cluster.lab();
            lab.awaitChunkserverDisks(Cluster.TIMEOUT);
            Files.writeString(lab.mount("client1").resolve("file"), "data");
            cluster.awaitPlaceholders(2);
            String first = cluster.leader().node();
            String next = cluster.otherCandidate(first);
            long epoch = cluster.leader().epoch();
            cluster.filter(next, "input", "iif lo tcp dport 9420 drop");

            cluster.stopAgent(first);

            cluster.awaitLeaderAbove(epoch);
            var change = new FutureTask<>(
                    () -> Files.createDirectory(lab.mount("client1").resolve("waiting")));
            Thread.ofPlatform().daemon().start(change);
            cluster.awaitProblem("w1", "placeholders-missing");
            cluster.awaitProblem("w1", "clients-blocked", "placeholder");
            cluster.awaitPlaceholders(0);
            assertThat(change).isNotDone();
            assertThat(cluster.log(next)).doesNotContain("chunk replication is enabled");

            lab.start(first);

            assertThat(change.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isDirectory();
            assertThat(cluster.leader().node()).isEqualTo(first);
            cluster.awaitPlaceholders(2);
            cluster.awaitNoProblem("w1", "placeholders-missing");
        }
    }
}

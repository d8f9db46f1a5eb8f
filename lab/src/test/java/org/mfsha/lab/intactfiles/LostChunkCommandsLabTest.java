package org.mfsha.lab.intactfiles;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ChunkCopies;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests takeovers after mfsmaster has logged chunk operations whose commands no chunkserver has received. The system
 * property {@code mfsha.takeovers} sets the number of rounds under load.
 */
@RequiresLab
class LostChunkCommandsLabTest {
    private static final int ROUNDS = Integer.getInteger("mfsha.takeovers", 1);
    private static final long CHUNK = 1 << 26;

    /** Each has a thousand files. */
    private static final int PURGED_DIRECTORIES = 20;

    /** MATOCS_DELETE (MFSCommunication.h). */
    private static final int DELETE_COMMAND = 120;

    private static final String OLD = "old data";

    private final ExecutorService threads =
            Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());

    @AfterEach
    void stopThreads() {
        threads.shutdownNow();
    }

    /** A change of one file that sends a command, and the file's content afterwards. */
    private record Change(String file, String entry, Callable<?> action, long offset, String expected) {}

    /** One operation of each kind, on files that already have data. */
    private final class Operations {
        private final Cluster cluster;
        private final Path root;
        private final List<Change> changes = new ArrayList<>();
        private final List<Future<?>> running = new ArrayList<>();

        Operations(Cluster cluster, int copies) throws Exception {
            this.cluster = cluster;
            this.root = cluster.lab().mount("client1");
            cluster.lab().awaitChunkserverDisks(Cluster.TIMEOUT);
            Path live = Files.createDirectory(root.resolve("live"));
            if (copies == 1 && cluster.lab().hosts(HostKind.CHUNKSERVER).size() > 1) {
                new ClientTools(cluster.lab().host("client1")).createStorageClass("single", "-K", "1*");
                run("mfssetsclass", "single", live.toString());
            }
            for (String name : List.of("duplicated", "duplicated-truncated", "template")) {
                write(live.resolve(name), 0, OLD);
            }
            snapshot("before");
            write(live.resolve("truncated"), 0, OLD);
            write(live.resolve("sparse"), 2 * CHUNK, OLD);
            Files.createFile(live.resolve("new"));
            overwrite("live/duplicated", 0, "new data");
            overwrite("live/sparse", CHUNK, "new");
            overwrite("live/new", 0, "new");
            truncate("live/duplicated-truncated");
            truncate("live/truncated");
        }

        private void overwrite(String name, long offset, String expected) {
            changes.add(new Change(name, "WRITE", () -> write(root.resolve(name), offset, "new"), offset, expected));
        }

        private void truncate(String name) {
            Callable<?> action = () -> {
                try (var file = new RandomAccessFile(root.resolve(name).toFile(), "rw")) {
                    file.setLength(3);
                }
                return name;
            };
            changes.add(new Change(name, "TRUNC", action, 0, "old"));
        }

        /** The changelog does not show the chunks of a clone. */
        void alsoOverwriteClone() throws Exception {
            run("mfsmakesnapshot", root + "/live/template", root + "/live/clone");
            overwrite("live/clone", 0, "new data");
        }

        void snapshot(String name) throws Exception {
            run("mfsmakesnapshot", root + "/live", root + "/" + name);
        }

        private void run(String... command) throws Exception {
            Commands.Result result = cluster.on("client1", command);
            assertThat(result.exit()).as(result.output()).isZero();
        }

        /** Cuts the master off from the chunkservers, and returns when the standby has the entries of all changes. */
        void startWithoutChunkservers(String master, String standby) throws Exception {
            List<String> entries = new ArrayList<>();
            for (Change change : changes) {
                entries.add(
                        "|" + change.entry() + "(" + Files.getAttribute(root.resolve(change.file()), "unix:ino") + ",");
            }
            awaitReplication(standby);
            int before = changelog(cluster, standby).length();
            cutOffChunkservers(cluster, master);
            changes.forEach(change -> running.add(threads.submit(change.action())));
            Await.until(
                    "the standby to have " + entries,
                    Cluster.TIMEOUT,
                    () -> entries.stream().allMatch(changelog(cluster, standby).substring(before)::contains));
            assertThat(running).as("changes that wait for a chunkserver").noneMatch(Future::isDone);
        }

        private void awaitReplication(String standby) throws Exception {
            String marker = "," + Files.createTempDirectory(root, "marker").getFileName() + ",";
            Await.until(
                    "the standby to catch up",
                    Cluster.TIMEOUT,
                    () -> changelog(cluster, standby).contains(marker));
        }

        /** Checks from a new mount that all changes have finished, and that the snapshots have the old data. */
        void assertNothingLost(String... snapshots) throws Exception {
            for (Future<?> change : running) {
                change.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
            try (var fresh = cluster.lab().mountTemporarily("client1")) {
                for (Change change : changes) {
                    assertThat(read(fresh.path().resolve(change.file()), change.offset()))
                            .as(change.file())
                            .isEqualTo(change.expected());
                }
                for (String snapshot : snapshots) {
                    try (Stream<Path> files = Files.list(fresh.path().resolve(snapshot))) {
                        for (Path file : files.toList()) {
                            boolean hasData = !List.of("new", "sparse")
                                    .contains(file.getFileName().toString());
                            assertThat(read(file, Files.size(file) > CHUNK ? CHUNK : 0))
                                    .as(file.toString())
                                    .isEqualTo(hasData ? OLD : "");
                        }
                    }
                }
            }
        }
    }

    private static String write(Path path, long offset, String text) throws IOException {
        try (var file = new RandomAccessFile(path.toFile(), "rw")) {
            file.seek(offset);
            file.writeBytes(text);
            file.getFD().sync();
        }
        return text;
    }

    /** Returns the text at an offset, without the zeros that follow it. A missing chunk would block for minutes. */
    private String read(Path path, long offset) throws Exception {
        return threads.submit(() -> {
                    try (var file = new RandomAccessFile(path.toFile(), "r")) {
                        byte[] bytes = new byte[100];
                        file.seek(offset);
                        file.read(bytes);
                        return new String(bytes, StandardCharsets.US_ASCII).replaceAll("\0+$", "");
                    }
                })
                .get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private static String changelog(Cluster cluster, String host) throws IOException {
        try (var replicas = Files.list(cluster.lab().host(host).var("mfsha").resolve("replicas"))) {
            return Files.readString(replicas.max(Path::compareTo).orElseThrow().resolve("changelog.0.mfs"));
        }
    }

    /** Adds a rule for the outgoing packets of a host. {@link Cluster#restoreSteadyState} removes it. */
    private static void addRule(Cluster cluster, String host, String rule) throws Exception {
        cluster.filter(host, "postrouting", rule);
    }

    /** The other candidate still reaches the port, because it would otherwise soon cause a switchover. */
    private static void cutOffChunkservers(Cluster cluster, String master) throws Exception {
        String other = cluster.lab().host(cluster.otherCandidate(master)).address();
        addRule(cluster, master, "ip daddr != " + other + " tcp sport 9420 drop");
    }

    private static void awaitRecovery(Cluster cluster) throws Exception {
        Await.until(
                "the end of the recovery",
                Cluster.TIMEOUT,
                () -> !cluster.recovery().active());
    }

    @Test
    @Tag("moosefs")
    void switchoverUndoesEveryKindOfLostOperationAlsoInClonesAndLaterSnapshots() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 2, 1))) {
            AgentStatus leader = cluster.leader();
            String standby = cluster.otherCandidate(leader.node());
            var operations = new Operations(cluster, 2);
            operations.alsoOverwriteClone();
            operations.startWithoutChunkservers(leader.node(), standby);
            operations.snapshot("during");

            cluster.lab().switchover(Optional.empty());

            operations.assertNothingLost("before", "during");
            assertThat(cluster.mfsha(standby, "status").output()).contains("no acknowledged change");
            assertThat(new ChunkCopies(cluster.lab()).countOrVersionMismatches(2))
                    .isEmpty();
            // The former leader replays the takeover entries, and must arrive at the same metadata.
            cluster.restoreSteadyState();
            cluster.lab().switchover(Optional.empty());
            operations.assertNothingLost("before", "during");
        }
    }

    @Test
    @Tag("long")
    void operationsAreUndoneIfTheMastersHaveNoAddressInTheNetworkForData() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 2, 1), prepared -> {
            for (Host host : prepared.lab().hosts()) {
                if (host.kind() == HostKind.CANDIDATE) {
                    Files.write(
                            host.etc("mfsmaster.cfg"),
                            List.of(
                                    "REMAP_BITS = 24",
                                    "REMAP_SOURCE_IP_CLASS = 10.77.0.0",
                                    "REMAP_DESTINATION_IP_CLASS = 10.99.0.0"),
                            StandardOpenOption.APPEND);
                } else {
                    String address = host.address().replace("10.77.", "10.99.") + "/24";
                    Commands.run(host.namespace().inside(List.of("ip", "address", "add", address, "dev", "eth0")));
                }
            }
        })) {
            assertSwitchoverUndoesAllOperations(cluster, new Operations(cluster, 2));
        }
    }

    @Test
    @Tag("long")
    void operationsAreUndoneAlthoughARetiredChunkserverIsStillListed() throws Exception {
        var site = new SmallSite(2, 1, true, false, 0);
        try (Cluster cluster =
                Cluster.start(Cluster.spec().withHosts(2, 1, 0, 1), prepared -> site.prepare(prepared.lab()))) {
            site.complete(cluster.lab());
            var operations = new Operations(cluster, 2);
            Thread.sleep(Duration.ofSeconds(5)); // The time since the retirement.
            String standby = cluster.otherCandidate(cluster.leader().node());
            // The standby's chunkserver must miss the commands too. Its agent sends its queries from a low port.
            addRule(cluster, cluster.otherCandidate(standby), "tcp sport 9420 tcp dport > 1023 drop");

            assertSwitchoverUndoesAllOperations(cluster, operations);
        }
    }

    private static void assertSwitchoverUndoesAllOperations(Cluster cluster, Operations operations) throws Exception {
        String leader = cluster.leader().node();
        String standby = cluster.otherCandidate(leader);
        operations.startWithoutChunkservers(leader, standby);

        cluster.lab().switchover(Optional.empty());

        assertThat(cluster.mfsha(standby, "status").output()).doesNotContain("chunk operation", "RISK");
        operations.assertNothingLost("before");
    }

    @Test
    @Tag("moosefs")
    @Tag("long")
    void filesWithOneCopyOnLostHostKeepTheirPreviousChunks() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 0, 1))) {
            AgentStatus leader = cluster.leader();
            String standby = cluster.otherCandidate(leader.node());
            cluster.lab().addChunkserver(leader.node(), 1);
            var operations = new Operations(cluster, 1);
            operations.changes.removeIf(change -> !change.file().contains("duplicated"));
            operations.startWithoutChunkservers(leader.node(), standby);

            cluster.lab().powerOff(leader.node());
            cluster.awaitLeaderAbove(leader.epoch());
            assertThat(cluster.mfsha(standby, "status").output()).contains("2 chunk operations are unverified");
            cluster.restoreSteadyState();
            cluster.lab().addChunkserver(leader.node(), 1);

            operations.assertNothingLost("before");
        }
    }

    @Test
    @Tag("long")
    void adoptionUndoesLostOperationsOnSingleCopies() throws Exception {
        try (Cluster cluster = Cluster.prepare(Cluster.spec().withHosts(2, 1, 2, 1))) {
            Lab lab = cluster.lab();
            lab.restrictExports("secret"); // Allows the creation of a storage class.
            cluster.startAwaitingAdoption();
            var operations = new Operations(cluster, 1);
            operations.startWithoutChunkservers("m1", "m1");

            lab.agent("m1").adopt();
            cluster.restoreSteadyState();

            operations.assertNothingLost("before");
        }
    }

    /** The repair follows docs/guide/damaged-files.md. */
    @Test
    @Tag("moosefs")
    @Tag("long")
    void lostDuplicationIsReportedAndRecoverableIfFirewallHidesAllChunkservers() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 2, 1))) {
            AgentStatus leader = cluster.leader();
            String standby = cluster.otherCandidate(leader.node());
            addRule(cluster, standby, "tcp dport 9422 drop");
            assertThat(cluster.mfsha(standby, "doctor").output()).contains("[chunkservers-unreachable]");
            var operations = new Operations(cluster, 2);
            operations.changes.removeIf(change -> !change.file().equals("live/duplicated-truncated"));
            operations.startWithoutChunkservers(leader.node(), standby);

            cluster.lab().switchover(Optional.empty());
            cluster.lab().kill("client1", ProcessSelector.ALL); // Stops the application.

            cluster.awaitProblem(standby, "chunks-missing", "at index 0 of inode");
            assertThat(cluster.mfsha(standby, "status").output()).doesNotContain("no acknowledged", "is complete");
            assertThat(cluster.log(standby)).contains("which a snapshot may still have");
            cluster.awaitProblem("w1", "chunkservers-unreachable", standby);
            cluster.restoreSteadyState();
            cluster.lab().switchover(Optional.empty());
            cluster.awaitProblem(leader.node(), "chunks-missing", "an earlier takeover");
            try (var fresh = cluster.lab().mountTemporarily("client1")) {
                Path file = fresh.path().resolve("live/duplicated-truncated");
                assertThat(cluster.log(standby)).contains(" of inode " + Files.getAttribute(file, "unix:ino") + ":");
                operations.run("sh", "-c", "mfsfilerepair -d %1$s || mfsfilerepair %1$s".formatted(file));
                operations.run(
                        "dd",
                        "if=" + fresh.path().resolve("before/duplicated-truncated"),
                        "of=" + file,
                        "bs=64M",
                        "skip=0",
                        "seek=0",
                        "count=1",
                        "iflag=fullblock",
                        "conv=notrunc,fsync");
                assertThat(read(file, 0)).isEqualTo(OLD);
            }
            cluster.awaitNoProblem(leader.node(), "chunks-missing");
        }
    }

    /** Eight disk images, each of which has one byte of one chunk after another overwritten under a snapshot. */
    private final class Images {
        private static final int FILES = 8;
        private static final int CHUNKS = 60;

        private final Cluster cluster;
        private final String name;
        private final AtomicBoolean stopped = new AtomicBoolean();
        private final AtomicInteger overwritten = new AtomicInteger();
        private final List<Future<Integer>> writers = new ArrayList<>();

        Images(Cluster cluster, String name) throws Exception {
            this.cluster = cluster;
            this.name = name;
            cluster.lab().awaitChunkserverDisks(Cluster.TIMEOUT);
            Path directory =
                    Files.createDirectory(cluster.lab().mount("client1").resolve(name));
            for (int file = 0; file < FILES; file++) {
                for (int chunk = 0; chunk < CHUNKS; chunk++) {
                    write(directory.resolve("image" + file), chunk * CHUNK, OLD);
                }
            }
            assertThat(cluster.on("client1", "mfsmakesnapshot", directory.toString(), directory + ".snapshot")
                            .exit())
                    .isZero();
        }

        void startOverwriting() throws Exception {
            for (int file = 0; file < FILES; file++) {
                Path image = cluster.lab().mount("client1").resolve(name + "/image" + file);
                writers.add(threads.submit(() -> {
                    int chunk = 0;
                    // The image stays open, because a frozen agent would hold the reply to each new open.
                    try (var open = new RandomAccessFile(image.toFile(), "rw")) {
                        for (; chunk < CHUNKS && !stopped.get(); chunk++) {
                            open.seek(chunk * CHUNK);
                            open.write('O');
                            open.getFD().sync();
                            overwritten.incrementAndGet();
                            Thread.sleep(250); // The pace of the application.
                        }
                    }
                    return chunk;
                }));
            }
            Await.until("the first writes", Cluster.TIMEOUT, () -> overwritten.get() >= 2 * FILES);
        }

        void stopAndAssertNothingLost() throws Exception {
            stopped.set(true);
            try (var fresh = cluster.lab().mountTemporarily("client1")) {
                for (int file = 0; file < FILES; file++) {
                    int written = writers.get(file).get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                    assertThat(written)
                            .as("chunks written before the takeover had ended")
                            .isLessThan(CHUNKS);
                    for (int chunk = 0; chunk < CHUNKS; chunk++) {
                        assertThat(read(fresh.path().resolve(name + "/image" + file), chunk * CHUNK))
                                .isEqualTo(chunk < written ? "Old data" : OLD);
                        assertThat(read(fresh.path().resolve(name + ".snapshot/image" + file), chunk * CHUNK))
                                .isEqualTo(OLD);
                    }
                }
            }
        }
    }

    private static long rollbacks(Cluster cluster) throws IOException {
        long total = 0;
        for (String candidate : cluster.candidates()) {
            total += cluster.log(candidate)
                    .lines()
                    .filter(line -> line.contains("with the changelog entry ROLLBACK"))
                    .count();
        }
        System.out.println(total + " lost duplications were rolled back in " + ROUNDS + " rounds");
        return total;
    }

    @Test
    @Tag("long")
    @Timeout(value = 20, unit = TimeUnit.MINUTES) // Allows ten rounds. Every wait has its own timeout.
    void imagesSurviveSwitchoverAfterLeaderHasLostPathToChunkservers() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 2, 1))) {
            for (int round = 0; round < ROUNDS; round++) {
                cluster.restoreSteadyState();
                awaitRecovery(cluster);
                String leader = cluster.leader().node();
                var images = new Images(cluster, "round" + round);
                images.startOverwriting();

                cutOffChunkservers(cluster, leader);
                Thread.sleep(Duration.ofSeconds(2)); // The duration of the fault.
                cluster.lab().switchover(Optional.empty());

                images.stopAndAssertNothingLost();
            }
            assertThat(rollbacks(cluster))
                    .as("commands that the fault has lost")
                    .isGreaterThanOrEqualTo(ROUNDS);
        }
    }

    @Test
    @Tag("long")
    @Timeout(value = 20, unit = TimeUnit.MINUTES) // Allows ten rounds. Every wait has its own timeout.
    void imagesSurviveFrozenAgentWhileChunksAreBeingDeleted() throws Exception {
        try (Cluster cluster =
                Cluster.start(Cluster.spec().withHosts(2, 1, 2, 1).withFiles(1_000L * ROUNDS * PURGED_DIRECTORIES))) {
            Path root = cluster.lab().mount("client1");
            for (int round = 0; round < ROUNDS; round++) {
                cluster.restoreSteadyState();
                awaitRecovery(cluster);
                AgentStatus leader = cluster.leader();
                var images = new Images(cluster, "round" + round);
                addRule(cluster, leader.node(), "tcp sport 9420 @ih,0,32 " + DELETE_COMMAND + " counter");
                Commands.Result purge = cluster.on(
                        "client1",
                        "sh",
                        "-c",
                        "cd %s && set -- $(ls -d d* | head -n %d) && mfssettrashtime -r 0 $* && rm -r $*"
                                .formatted(root, PURGED_DIRECTORIES));
                assertThat(purge.exit()).as(purge.output()).isZero();
                Await.until(
                        "chunk deletions",
                        Cluster.TIMEOUT,
                        () -> cluster.on(leader.node(), "nft", "list table ip fault")
                                .output()
                                .matches("(?s).*packets [1-9]\\d.*"));
                images.startOverwriting();

                cluster.lab().freezeFor(leader.node(), ProcessSelector.AGENT, Duration.ofSeconds(2));
                cluster.awaitLeaderAbove(leader.epoch());

                images.stopAndAssertNothingLost();
            }
            // Whether a duplication follows a held deletion depends on the timing, so a single round may lose none.
            assertThat(rollbacks(cluster))
                    .as("commands that the fault has lost")
                    .isGreaterThanOrEqualTo(ROUNDS / 5);
        }
    }
}

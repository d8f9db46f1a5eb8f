package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostFaults;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SurplusCopies;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests takeovers while chunkservers are deleting surplus copies from slow disks. The system property
 * {@code mfsha.takeovers} sets the number of host losses, and of switchovers.
 */
@RequiresLab
@Tag("long")
class SlowDeletionLabTest {
    private static final int TAKEOVERS = Integer.getInteger("mfsha.takeovers", 1);
    private static final Duration PER_DELETION = Duration.ofSeconds(5);
    private static final String SECOND_REGISTRATION = "so that they register again";
    private static final Duration LOAD_INTERVAL = Duration.ofMillis(100);

    /** Enough for a client to read a different file in each {@link #LOAD_INTERVAL} of a recovery. */
    private static final int LOAD_FILES = 400;

    private interface Takeover {
        void run(AgentStatus leader) throws Exception;
    }

    private static void prepare(Cluster cluster) throws IOException {
        HostFaults.enable(cluster.lab());
        for (Host candidate : cluster.lab().hosts(HostKind.CANDIDATE)) {
            Files.write(candidate.etc("mfsexports.cfg"), List.of("* / rw,alldirs,admin,maproot=0:0", "* . rw"));
        }
    }

    private static void assertCopiesSurvive(Cluster cluster, Takeover takeover) throws Exception {
        cluster.restoreSteadyState();
        var surplus = new SurplusCopies(cluster.lab());
        AgentStatus leader = cluster.leader();
        surplus.startDeleting(PER_DELETION);
        takeover.run(leader);
        cluster.awaitLeaderAbove(leader.epoch());
        assertCopiesSurvive(surplus);
    }

    private static void assertCopiesSurvive(SurplusCopies surplus) throws Exception {
        assertThat(surplus.running()).as("deletions that outlast the takeover").isPositive();
        surplus.examineSoon();
        assertThat(surplus.verifyAndRemove()).isEmpty();
    }

    @Test
    @Tag("moosefs")
    @Timeout(value = 20, unit = TimeUnit.MINUTES) // Allows ten repetitions. Every wait has its own timeout.
    void hostLossesAndSwitchoversLeaveEveryFileWithItsGoal() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 3, 1), SlowDeletionLabTest::prepare)) {
            Lab lab = cluster.lab();
            for (int round = 0; round < TAKEOVERS; round++) {
                assertCopiesSurvive(cluster, leader -> lab.powerOff(leader.node()));
                assertCopiesSurvive(cluster, _ -> lab.switchover(Optional.empty()));
            }
        }
    }

    @Test
    void copiesSurviveIfFirewallKeepsCandidatesFromChunkservers() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 2, 1), SlowDeletionLabTest::prepare)) {
            for (String candidate : cluster.candidates()) {
                Commands.Result result = cluster.on(
                        candidate,
                        "nft",
                        "add table ip closed; add chain ip closed out { type filter hook output priority 0; };"
                                + " add rule ip closed out tcp dport 9422 drop");
                assertThat(result.exit()).as(result.output()).isZero();
            }
            assertThat(cluster.mfsha("m2", "doctor").output()).contains("[chunkservers-unreachable]");

            assertCopiesSurvive(cluster, _ -> cluster.lab().switchover(Optional.empty()));
        }
    }

    @Test
    void deletionsOfLeaderWithoutLibrarySurviveItsLoss(@TempDir Path directory) throws Exception {
        MooseFs moosefs = MooseFs.selected();
        Path program = Files.writeString(
                directory.resolve("mfsmaster"),
                "#!/bin/sh\nunset LD_PRELOAD\nexec '" + moosefs.program("mfsmaster") + "' \"$@\"\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        // The agent expects mfssupervisor in the same directory as mfsmaster. MooseFS 3 does not have it.
        Files.createSymbolicLink(directory.resolve("mfssupervisor"), moosefs.program("mfssupervisor"));
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 2, 1), prepared -> {
            prepare(prepared);
            prepared.set("m1", "MASTER_PROGRAM", program.toString());
        })) {
            assertThat(cluster.leader().node()).isEqualTo("m1");

            assertCopiesSurvive(cluster, _ -> cluster.lab().powerOff("m1"));

            assertThat(cluster.log("m2")).contains(SECOND_REGISTRATION);
        }
    }

    private static void startUnmanaged(Cluster cluster) throws Exception {
        Lab lab = cluster.lab();
        prepare(cluster);
        for (Host candidate : lab.hosts(HostKind.CANDIDATE)) {
            Files.writeString(
                    candidate.etc("mfsmaster.cfg"), "REPLICATIONS_DELAY_INIT = 0\n", StandardOpenOption.APPEND);
        }
        cluster.startAwaitingAdoption();
    }

    @Test
    void deletionsOfUnmanagedMasterSurviveAdoptionAndAsynchronousTakeover() throws Exception {
        try (Cluster cluster = Cluster.prepare(Cluster.spec().withHosts(2, 1, 2, 1))) {
            Lab lab = cluster.lab();
            cluster.setAsynchronous();
            startUnmanaged(cluster);
            var surplus = new SurplusCopies(lab);
            surplus.startDeleting(PER_DELETION.multipliedBy(5));

            lab.agent("m1").adopt();
            cluster.restoreSteadyState();
            long epoch = cluster.leader().epoch();
            lab.kill("m1", ProcessSelector.ALL);
            cluster.awaitLeaderAbove(epoch);

            assertCopiesSurvive(surplus);
        }
    }

    @Test
    @Tag("moosefs")
    void clientsKeepWorkingWhileChunkserversRegisterAgainAfterAdoption() throws Exception {
        try (Cluster cluster = Cluster.prepare(Cluster.spec())) {
            Lab lab = cluster.lab();
            for (Host chunkserver : lab.hosts(HostKind.CHUNKSERVER)) {
                List<String> settings = Files.readAllLines(chunkserver.etc("mfschunkserver.cfg"));
                settings.removeIf(line -> line.startsWith("MASTER_RECONNECTION_DELAY"));
                Files.write(chunkserver.etc("mfschunkserver.cfg"), settings);
            }
            startUnmanaged(cluster);
            lab.awaitChunkserverDisks(Cluster.TIMEOUT);
            Path written = Files.createDirectory(lab.mount("client1").resolve("load"));
            Path read = lab.mount("client2").resolve("load");
            var tools = new ClientTools(lab.host("client1"));
            tools.createStorageClass("single", "-K", "*");
            tools.run("mfssetsclass", "single", written.toString());
            for (int i = 0; i < LOAD_FILES; i++) {
                Files.writeString(written.resolve("old" + i), "old" + i);
            }
            Path replicated = Files.writeString(lab.mount("client1").resolve("replicated"), "first");
            var surplus = new SurplusCopies(lab);
            surplus.startDeleting(PER_DELETION.multipliedBy(3));

            lab.agent("m1").adopt();
            Duration longestRead;
            Duration longestWrite;
            try (ExecutorService clients = Executors.newCachedThreadPool()) {
                Future<Duration> reads = clients.submit(() -> longestWait(cluster, round -> {
                    String name = "old" + round % LOAD_FILES; // The second client has not cached it.
                    assertThat(read.resolve(name)).hasContent(name);
                }));
                Future<Duration> writes = clients.submit(() -> longestWait(cluster, round -> {
                    Files.writeString(written.resolve("new" + round), "new" + round);
                    Files.writeString(replicated, "round " + round, StandardOpenOption.WRITE);
                }));
                Await.until("the end of the slow deletions", Cluster.TIMEOUT, () -> surplus.running() == 0);
                surplus.examineSoon();
                longestRead = reads.get();
                longestWrite = writes.get();
            }

            assertThat(surplus.verifyAndRemove()).isEmpty();
            assertThat(cluster.log("m1")).contains(SECOND_REGISTRATION);
            assertThat(tools.run("mfsfileinfo", replicated.toString())).contains("copy 2:");
            // A chunkserver can take 5 s to reconnect. A mount that gets a wrong reply sleeps for 10 s.
            assertThat(List.of(longestRead, longestWrite)).allMatch(wait -> wait.toMillis() < 9_500);
        }
    }

    private interface Operation {
        void run(int round) throws IOException;
    }

    /** Repeats an operation until the recovery has ended, and returns the longest time that it took. */
    private static Duration longestWait(Cluster cluster, Operation operation) throws Exception {
        long deadline = System.nanoTime() + Cluster.TIMEOUT.multipliedBy(3).toNanos();
        long longest = 0;
        for (int round = 0; cluster.recovery().active(); round++) {
            long start = System.nanoTime();
            assertThat(deadline - start).as("the time left for the recovery").isPositive();
            operation.run(round);
            longest = Math.max(longest, System.nanoTime() - start);
            Thread.sleep(LOAD_INTERVAL);
        }
        return Duration.ofNanos(longest);
    }
}

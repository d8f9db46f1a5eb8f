package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.lab.HostDisk.FileSystem;
import org.mfsha.lab.Lab;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.StoredLog;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Cuts the power of all nodes, so that they lose what they have not synced. The system property {@code mfsha.cuts} sets
 * the length of the series, which the file systems share, and {@code mfsha.seed} repeats its order and delays.
 */
@RequiresLab
class PowerCutLabTest {
    private static final int CUTS = Integer.getInteger("mfsha.cuts", 30);
    private static final List<String> NODES = List.of("m1", "m2", "w1");
    private static final Duration THINK_TIME = Duration.ofMillis(15);
    private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(3);
    private static final int PROGRESS_OPERATIONS = 30;
    private static final int MAX_BOOT_INTERVAL_MILLIS = 900;

    /** The agents start an fsync every second; another second is allowed for the fsync itself. */
    private static final long UNSYNCED_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final Path ROOT = Path.of(System.getProperty("mfsha.root", ""));

    private final long seed = Long.getLong("mfsha.seed", new Random().nextInt(1_000_000));
    private final Random random = new Random(seed);

    @AutoClose
    private Cluster cluster;

    private Lab lab;

    /** The ways in which all nodes lose power. Every second one includes a takeover. */
    private enum Outage {
        ALL_AFTER_SWITCHOVER,
        ALL_AT_ONCE,
        OTHERS_AFTER_TAKEOVER,
        LEADER_LAST,
        OTHERS_DURING_TAKEOVER,
        WITNESS_FIRST
    }

    /** A cut can lose the entry that increases a chunk's version. Its writer then waits for the chunk loop. */
    private void start(FileSystem type, int chunkservers, int clients) throws Exception {
        cluster = Cluster.start(Cluster.spec().withHosts(2, 1, chunkservers, clients), prepared -> {
            type.assign(prepared.lab());
        });
        lab = cluster.lab();
    }

    @Test
    void clusterReturnsIfOtherNodesLosePowerSoonAfterTakeover() throws Exception {
        assumeTrue(Commands.tryRun(List.of(ROOT.resolve("scripts/check-host").toString(), "--disks"))
                        .exit()
                == 0);
        start(FileSystem.EXT4, 0, 1);
        AgentStatus first = cluster.leader();
        String successor = cluster.otherCandidate(first.node());
        Path mount = lab.mount("client1");
        Files.createDirectory(mount.resolve("before"));

        lab.powerOff(first.node());
        cluster.awaitLeaderAbove(first.epoch());
        Files.createDirectory(mount.resolve("after"));
        long epoch = cluster.leader().epoch();
        // Anticipates the agent's next periodic fsync, which has no visible effect to wait for.
        Path leaderLog = lab.host(successor).var("mfsha").resolve("leader-log/epoch-%06d.mfs".formatted(epoch));
        Await.until(
                "the entry in the leader log",
                Cluster.TIMEOUT,
                () -> Files.exists(leaderLog) && Files.readString(leaderLog).contains(",after,"));
        Commands.run("sync", "--data", leaderLog.toString());
        lab.powerOff(successor, "w1");
        cluster.restoreSteadyState();

        // A gap between the changelog and the leader log would lose the second directory.
        try (Lab.TemporaryMount fresh = lab.mountTemporarily("client1")) {
            assertThat(fresh.path().resolve("before")).isDirectory();
            assertThat(fresh.path().resolve("after")).isDirectory();
        }
    }

    @Tag("long")
    @Timeout(value = 1, unit = TimeUnit.HOURS) // Each step has its own timeout.
    @ParameterizedTest
    @EnumSource
    void clusterReturnsWithLongestLogAfterEveryPowerCut(FileSystem type) throws Exception {
        start(type, 2, 2);
        int first = type == FileSystem.EXT4 ? 0 : CUTS / 2;
        int end = type == FileSystem.EXT4 ? CUTS / 2 : CUTS;
        List<Outage> outages = List.of(Outage.values());
        try (var workload = new Workload(lab.mount("client1"), lab.mount("client2"), "load", seed, THINK_TIME)) {
            for (int cut = first; cut < end; cut++) {
                Outage outage = outages.get(cut % outages.size());
                String name = "%s, seed %d, cut %d, %s".formatted(type, seed, cut + 1, outage);
                try {
                    survive(outage, workload, name);
                } catch (Exception | AssertionError failure) {
                    throw new AssertionError(name + "; the nodes' files are in " + saveFiles("failed"), failure);
                }
            }
        }
        if (Files.exists(MooseFs.selected().program("mfssupervisor"))) { // MooseFS 3 cannot save on request.
            Commands.Result verified =
                    cluster.mfsha(cluster.otherCandidate(cluster.leader().node()), "verify");
            assertThat(verified.exit()).as(verified.output()).isZero();
        }
    }

    private void survive(Outage outage, Workload workload, String name) throws Exception {
        workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, LOAD_TIMEOUT);
        long cutNanos = cutPower(outage);
        List<StoredLog> survivors = List.of(storedLog("m1"), storedLog("m2"));
        saveFiles("cut");

        List<String> order = new ArrayList<>(NODES);
        Collections.shuffle(order, random);
        long bootNanos = System.nanoTime();
        for (String node : order) {
            lab.powerOn(node);
            sleepUpTo(MAX_BOOT_INTERVAL_MILLIS);
        }
        String leader = cluster.leader().node();
        long leaderNanos = System.nanoTime();
        cluster.restoreSteadyState();

        StoredLog longest = Collections.max(survivors, StoredLog.BY_LENGTH);
        StoredLog current = storedLog(cluster.leader().node());
        assertThat(current.continues(longest))
                .as(
                        "after boot order %s, the log of %s, %s, continues the longer of %s",
                        order, leader, current, survivors)
                .isTrue();
        workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, LOAD_TIMEOUT);
        List<Anomaly> lost = workload.verify(LOAD_TIMEOUT);
        assertThat(lost)
                .as(Cluster.SAFETY_VIOLATION + ": lost operations that were not among the last before the cut")
                .allMatch(loss -> loss.acknowledgedNanos() - (cutNanos - UNSYNCED_NANOS) >= 0
                        && loss.writtenNanos() - bootNanos < 0);
        // Operations on lost files may have failed so far. New ones must succeed.
        long verifiedNanos = System.nanoTime();
        try (var fresh = new Workload(
                lab.mount("client2"), lab.mount("client1"), Long.toString(verifiedNanos), seed, Duration.ZERO)) {
            fresh.awaitProgress(verifiedNanos, PROGRESS_OPERATIONS, LOAD_TIMEOUT);
            assertThat(fresh.verify()).isEmpty();
            assertThat(fresh.metadataStats(verifiedNanos, System.nanoTime())
                            .merge(fresh.dataStats(verifiedNanos, System.nanoTime()))
                            .errors())
                    .isEmpty();
        }
        System.out.printf(
                "%s: versions %s survived; boot order %s; %s was the leader after %d ms; %d operations lost%n",
                name,
                survivors.stream().map(StoredLog::lastVersion).toList(),
                order,
                leader,
                TimeUnit.NANOSECONDS.toMillis(leaderNanos - bootNanos),
                lost.size());
    }

    /** Returns the time just before the last candidate lost power. */
    private long cutPower(Outage outage) throws Exception {
        AgentStatus before = cluster.leader();
        String leader = before.node();
        String standby = cluster.otherCandidate(leader);
        if (outage == Outage.ALL_AT_ONCE || outage == Outage.LEADER_LAST || outage == Outage.WITNESS_FIRST) {
            // The last takeover was the cold start. Within 30 s, the kernel would have written all its files.
            for (String node : NODES) {
                Commands.run("sync", "--file-system", lab.host(node).var("").toString());
            }
        }
        sleepUpTo(2000);
        return switch (outage) {
            case ALL_AT_ONCE -> powerOff(leader, standby, "w1");
            case ALL_AFTER_SWITCHOVER -> {
                lab.switchover(Optional.of(standby));
                sleepUpTo(4000);
                yield powerOff(leader, standby, "w1");
            }
            case OTHERS_AFTER_TAKEOVER -> {
                powerOff(leader);
                cluster.awaitLeaderAbove(before.epoch());
                sleepUpTo(5000);
                yield powerOff(standby, "w1");
            }
            case OTHERS_DURING_TAKEOVER -> {
                powerOff(leader);
                Await.until(
                        "the start of the takeover",
                        Cluster.TIMEOUT,
                        () -> lab.agent(standby).status().epoch() > before.epoch());
                yield powerOff(standby, "w1");
            }
            case LEADER_LAST -> {
                powerOff(standby);
                sleepUpTo(3000);
                long cutNanos = powerOff(leader);
                powerOff("w1");
                yield cutNanos;
            }
            case WITNESS_FIRST -> {
                powerOff("w1");
                sleepUpTo(1000);
                powerOff(leader);
                yield powerOff(standby);
            }
        };
    }

    private long powerOff(String... hosts) throws IOException, InterruptedException {
        long now = System.nanoTime();
        lab.powerOff(hosts);
        return now;
    }

    /** The delays are part of the fault. */
    private void sleepUpTo(int millis) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(millis));
    }

    private StoredLog storedLog(String host) throws IOException {
        return StoredLog.read(lab.host(host)).orElseThrow(() -> new AssertionError(host + " has no replica"));
    }

    /** Copies the agents' data to the saved logs, replacing an earlier copy with this name. */
    private Path saveFiles(String copy) throws IOException, InterruptedException {
        Path saved = ROOT.resolve("build/failover-logs").resolve(lab.spec().name());
        for (String node : NODES) {
            String target =
                    Files.createDirectories(saved.resolve(node)).resolve(copy).toString();
            String source = lab.host(node).var("mfsha").toString();
            // A running agent may remove files meanwhile.
            Commands.tryRun(List.of("sh", "-c", "rm -rf \"$1\"; cp -a \"$0\" \"$1\"", source, target));
        }
        return saved;
    }
}

package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.HostDisk;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.HostProcess;

/**
 * Tests that a master whose disk completes no write is given up only if another node can serve sooner. The system
 * property {@code mfsha.stall} sets the length of the long stall in seconds.
 */
@RequiresLab
@Tag("long")
class StorageStallLabTest {
    private static final List<String> NODES = List.of("m1", "m2", "w1");

    /** Longer than the 30 s after which a hung master without a successor is restarted. */
    private static final Duration LONG_STALL = Duration.ofSeconds(Long.getLong("mfsha.stall", 40));

    private static final Duration SHORT_STALL = Watchdog.TIMEOUT.plusSeconds(2);

    @AutoClose
    private Cluster cluster;

    @AutoClose
    private Watchdog watchdog;

    private AgentStatus before;
    private String standby;

    private interface Step {
        void run() throws Exception;
    }

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        watchdog = new Watchdog(directory, NODES);
        cluster = Cluster.start(
                watchdog.supervise(Cluster.spec()), prepared -> HostDisk.FileSystem.EXT4.assign(prepared.lab()));
        before = cluster.leader();
        standby = cluster.otherCandidate(before.node());
        Await.until("all keep-alives", Cluster.TIMEOUT, () -> watchdog.watched().containsAll(NODES));
    }

    /** Stalls the disks in the given order. Each one continues afterwards, whatever fails. */
    private void whileStalled(List<String> hosts, Step step) throws Exception {
        if (hosts.isEmpty()) {
            step.run();
            return;
        }
        HostDisk.setStalled(cluster.lab().host(hosts.getFirst()), true);
        try {
            whileStalled(hosts.subList(1, hosts.size()), step);
        } finally {
            HostDisk.setStalled(cluster.lab().host(hosts.getFirst()), false);
        }
    }

    /** Like {@link #whileStalled}, with a client that makes mfsmaster write. Returns when that client has resumed. */
    private void whileStalledUnderLoad(List<String> hosts, Step step) throws Exception {
        // Only metadata: mounts reconnect after 10 s, and a lost grant would lock a chunk for two minutes.
        Path mount = cluster.lab().mount("client1");
        var stop = new AtomicBoolean();
        var changes = new FutureTask<>(() -> {
            for (int second = 0; !stop.get(); second++) {
                Files.setLastModifiedTime(mount, FileTime.fromMillis(1_000L * second));
            }
            return true;
        });
        Thread.ofPlatform().daemon().name("changes").start(changes);
        try {
            whileStalled(hosts, step);
        } finally {
            stop.set(true);
        }
        long end = System.nanoTime();
        changes.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        long changed = System.nanoTime();
        Await.within("a write", Cluster.TIMEOUT, () -> Files.writeString(mount.resolve("after"), "data"));
        System.out.printf(
                "after the stall of %s, changes resumed in %d ms and writes in %d ms%n",
                hosts, (changed - end) / 1_000_000, (System.nanoTime() - end) / 1_000_000);
    }

    private List<Long> masterPids(String... hosts) throws Exception {
        List<Long> pids = new ArrayList<>();
        for (String host : hosts) {
            cluster.lab().processes(host, ProcessSelector.MFSMASTER).stream()
                    .map(HostProcess::pid)
                    .forEach(pids::add);
        }
        assertThat(pids).isNotEmpty();
        return pids;
    }

    @Test
    void stallWithoutSuccessorCausesNoReload() throws Exception {
        cluster.stopAgent(standby);
        whileStalledUnderLoad(List.of(before.node()), () -> Thread.sleep(SHORT_STALL));

        assertThat(cluster.leader().epoch()).isEqualTo(before.epoch());
        assertThat(cluster.log(before.node()))
                .contains("all clients are waiting")
                .doesNotContain("killing mfsmaster");
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void longStallOnAllNodesKillsNoMaster() throws Exception {
        List<Long> masters = masterPids(before.node(), standby);
        List<Long> standbyMaster = masterPids(standby);
        whileStalledUnderLoad(List.of(standby, "w1", before.node()), () -> {
            Thread.sleep(LONG_STALL);
            assertThat(masterPids(before.node(), standby)).containsAll(masters);
        });
        // The mounts have given up their connections, so a recovery must end the writes whose replies were lost.
        cluster.awaitLeaderAbove(before.epoch());
        cluster.restoreSteadyState();

        assertThat(cluster.log(before.node()))
                .contains("all clients are waiting", "replies were lost", "switchover to " + standby)
                .doesNotContain("killing mfsmaster");
        assertThat(watchdog.expired()).isEmpty();
        assertThat(cluster.leader().epoch()).isEqualTo(before.epoch() + 1);
        assertThat(masterPids(standby)).containsAll(standbyMaster);
    }

    /** A switch that restarts can interrupt both the storage and the lease renewals. */
    @Test
    void electionDuringStallOnAllNodesKillsNoAgent() throws Exception {
        List<Long> standbyMaster = masterPids(standby);
        whileStalledUnderLoad(List.of(standby, "w1", before.node()), () -> {
            cluster.lab().cut(before.node());
            cluster.awaitLog(standby, "no leader is reachable");
            Thread.sleep(SHORT_STALL); // The standby campaigns, and blocks while it persists its vote.
            cluster.lab().heal(before.node());
        });

        assertThat(watchdog.expired()).isEmpty();
        assertThat(masterPids(standby)).containsAll(standbyMaster);
    }

    @Test
    void hungMasterIsReplacedWhenTheStallHasEnded() throws Exception {
        whileStalled(List.of(standby, "w1", before.node()), () -> {
            cluster.lab().freeze(before.node(), ProcessSelector.MFSMASTER);
            cluster.awaitLog(before.node(), "all clients are waiting");
        });

        assertThat(cluster.awaitLeaderAbove(before.epoch()).node()).isEqualTo(standby);
    }

    @Test
    void standbyWithWorkingDiskReplacesStalledMaster() throws Exception {
        try (var workload = new ClientWorkload(cluster)) {
            long start = System.nanoTime();
            whileStalled(List.of(before.node()), () -> {
                cluster.awaitStatus(
                        standby, "a takeover", status -> status.leader().equals(Optional.of(standby)));
                workload.awaitProgress();
            });
            workload.assertNothingLostSince(start);
        }
    }
}

package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.HostDisk;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;

/** Tests that a master whose disk completes no write is given up only if another node can serve sooner. */
@RequiresLab
@Tag("long")
class StorageStallLabTest {
    private static final Duration STALL = Duration.ofSeconds(12);

    @AutoClose
    private Cluster cluster;

    private AgentStatus before;

    @BeforeEach
    void start() throws Exception {
        cluster = Cluster.start(Cluster.spec(), prepared -> HostDisk.FileSystem.EXT4.assign(prepared.lab()));
        before = cluster.leader();
    }

    private void setStalled(List<String> hosts, boolean stalled) throws Exception {
        for (String host : hosts) {
            HostDisk.setStalled(cluster.lab().host(host), stalled);
        }
    }

    private void assertMasterSurvivesStallOf(List<String> hosts) throws Exception {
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
        setStalled(hosts, true);
        try {
            Thread.sleep(STALL);
        } finally {
            setStalled(hosts, false);
            stop.set(true);
        }
        changes.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertThat(cluster.leader().epoch()).isEqualTo(before.epoch());
        assertThat(cluster.log(before.node()))
                .contains("so it is restarted only after")
                .doesNotContain("killing mfsmaster");
    }

    @Test
    void stallWithoutSuccessorCausesNoReload() throws Exception {
        cluster.stopAgent(cluster.otherCandidate(before.node()));
        assertMasterSurvivesStallOf(List.of(before.node()));
    }

    @Test
    void stallOnAllNodesCausesNoReload() throws Exception {
        assertMasterSurvivesStallOf(List.of(cluster.otherCandidate(before.node()), "w1", before.node()));
    }

    @Test
    void standbyWithWorkingDiskReplacesStalledMaster() throws Exception {
        try (var workload = new ClientWorkload(cluster)) {
            long start = System.nanoTime();
            setStalled(List.of(before.node()), true);
            try {
                String standby = cluster.otherCandidate(before.node());
                cluster.awaitStatus(
                        standby, "a takeover", status -> status.leader().equals(Optional.of(standby)));
                workload.awaitProgress();
            } finally {
                setStalled(List.of(before.node()), false);
            }
            workload.assertNothingLostSince(start);
        }
    }
}

package org.mfsha.lab.traps;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.failover.Cluster;
import org.mfsha.lab.failover.PreloadedWallClock;
import org.mfsha.lab.system.Await;

/** Tests that a standby rebuilds its replica when the replica exceeds its maximum age. */
@RequiresLab
class ReplicaRenewalLabTest {
    private static final long CLOCK_STEP_SECONDS = 25 * 3_600;

    @TempDir
    private Path directory;

    @AutoClose
    private Cluster cluster;

    /**
     * Regression test for the renewal in {@code ReplicaCoordinator} and {@code Replication}: the old replica stays in
     * use until the new one is loaded.
     */
    @Test
    void renewsDayOldReplicaWhileHotStandbyStaysAvailable() throws Exception {
        LabSpec spec = Cluster.spec().withHosts(3, 0, 0, 0);
        PreloadedWallClock clock = PreloadedWallClock.create(directory);
        String master = "exec env -u LD_PRELOAD " + MooseFs.selected().program("mfsmaster") + " \"$@\"";
        cluster = Cluster.start(spec.withAgentProgram(clock.wrap(spec.agentProgram()))
                .withMasterProgram(clock.script("mfsmaster", master)));
        AgentStatus before = cluster.leader();
        List<String> standbys = cluster.candidates().stream()
                .filter(name -> !name.equals(before.node()))
                .toList();
        List<String> oldReplicas = replicasInUse(standbys);

        List<Integer> logOffsets = new ArrayList<>();
        for (String standby : standbys) {
            logOffsets.add(cluster.log(standby).length());
        }
        clock.advance(CLOCK_STEP_SECONDS);

        List<String> statusesWithoutHotStandby = new ArrayList<>();
        Await.until("new replicas on " + standbys, Cluster.TIMEOUT, () -> {
            AgentStatus now = cluster.lab().agent(before.node()).status();
            // Until the leader's next heartbeat, a standby mistakes the step of all clocks for an offset of its own
            // clock.
            if (now.nodes().stream()
                    .noneMatch(node -> node.hot()
                            || node.notReadyReason()
                                    .matches("its clock .*|the node is degraded.*|.* becoming ready"))) {
                statusesWithoutHotStandby.add(now.toString());
            }
            List<String> currentReplicas = replicasInUse(standbys);
            return standbys.stream()
                    .allMatch(name -> !currentReplicas
                            .get(standbys.indexOf(name))
                            .equals(oldReplicas.get(standbys.indexOf(name))));
        });
        cluster.restoreSteadyState();
        assertThat(statusesWithoutHotStandby).isEmpty();
        for (String standby : standbys) {
            String newLog = cluster.log(standby).substring(logOffsets.get(standbys.indexOf(standby)));
            assertThat(newLog)
                    .contains("to replace the current replica")
                    .doesNotContain("stopping the standby on replica");
        }
        assertThat(cluster.leader()).returns(before.epoch(), AgentStatus::epoch);
        cluster.lab().powerOff(before.node());
        assertThat(cluster.awaitLeaderAbove(before.epoch()).node()).isIn(standbys);
    }

    /**
     * Returns the name of the replica in use on each host. While a new replica is being built there are two, and the
     * older one is in use.
     */
    private List<String> replicasInUse(List<String> hosts) throws IOException {
        List<String> names = new ArrayList<>();
        for (String host : hosts) {
            try (var all = Files.list(cluster.lab().host(host).var("mfsha").resolve("replicas"))) {
                names.add(all.map(replica -> replica.getFileName().toString())
                        .min(String::compareTo)
                        .orElse(""));
            }
        }
        return names;
    }
}

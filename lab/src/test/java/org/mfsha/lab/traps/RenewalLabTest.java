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
import org.mfsha.lab.failover.TurnableClock;
import org.mfsha.lab.system.Await;

/** Standbys grow old and are replaced by younger ones. */
@RequiresLab
class RenewalLabTest {
    private static final long DAY_AND_AN_HOUR = 25 * 3_600;

    @TempDir
    private Path directory;

    @AutoClose
    private Cluster cluster;

    /** Guards {@code ReplicaManager.checkAge} and {@code ReplicaManager.built}: the old image serves on until the new one is hot. */
    @Test
    void anImageIsRenewedWhenItIsADayOldAndAStandbyIsHotAllTheTime() throws Exception {
        LabSpec spec = Cluster.spec().withHosts(3, 0, 0, 0);
        TurnableClock clock = TurnableClock.in(directory);
        String master = "exec env -u LD_PRELOAD " + MooseFs.chosen().program("mfsmaster") + " \"$@\"";
        cluster = Cluster.start(spec.withAgentProgram(clock.program(spec.agentProgram()))
                .withMasterProgram(clock.script("mfsmaster", master)));
        AgentStatus before = cluster.leader();
        List<String> standbys = cluster.candidates().stream()
                .filter(name -> !name.equals(before.node()))
                .toList();
        List<String> images = newest(standbys);

        List<Integer> logs = new ArrayList<>();
        for (String standby : standbys) {
            logs.add(cluster.log(standby).length());
        }
        clock.putForward(DAY_AND_AN_HOUR);

        List<String> cold = new ArrayList<>();
        Await.until("new images on " + standbys, Cluster.LIMIT, () -> {
            AgentStatus now = cluster.lab().agent(before.node()).status();
            // Until the leader's next heartbeat, a standby takes the step of all clocks for an offset of its own.
            if (now.nodes().stream()
                    .noneMatch(node -> node.hot() || node.whyNotHot().matches("its clock .*|it is degraded.*"))) {
                cold.add(now.toString());
            }
            List<String> young = newest(standbys);
            return standbys.stream()
                    .allMatch(name -> !young.get(standbys.indexOf(name)).equals(images.get(standbys.indexOf(name))));
        });
        cluster.calm();
        assertThat(cold).isEmpty();
        for (String standby : standbys) {
            String since = cluster.log(standby).substring(logs.get(standbys.indexOf(standby)));
            assertThat(since).contains("younger than the present one").doesNotContain("is given up");
        }
        assertThat(cluster.leader()).returns(before.epoch(), AgentStatus::epoch);
        cluster.lab().powerOff(before.node());
        assertThat(cluster.awaitLeaderAbove(before.epoch()).node()).isIn(standbys);
    }

    /** The one image in use on each host; while a new one is made there are two. */
    private List<String> newest(List<String> hosts) throws IOException {
        List<String> newest = new ArrayList<>();
        for (String host : hosts) {
            try (var all = Files.list(cluster.lab().host(host).var("mfsha").resolve("images"))) {
                newest.add(all.map(image -> image.getFileName().toString())
                        .min(String::compareTo)
                        .orElse(""));
            }
        }
        return newest;
    }
}

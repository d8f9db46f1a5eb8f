package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.StandaloneMaster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.moosefs.config.MasterPorts;

/** Tests the adoption of an installation whose configuration has old keys, and a typo that mfsmaster ignores. */
@RequiresLab
@Tag("long")
@Tag("moosefs")
class OldInstallationLabTest {
    private static final List<String> NODES = List.of("m1", "m2", "w1");
    private static final String OLD_KEYS = "MATOCU_LISTEN_HOST = *\nMATOCU_LISTEN_PORT = 9521\n";

    @AutoClose
    private Cluster cluster;

    @Test
    void adoptsOnlyWithTheRealPortsAndSwitchesOverDespiteTheTypo() throws Exception {
        cluster = Cluster.prepare(Cluster.spec().withHosts(2, 1, 2, 2).withPorts(new MasterPorts(9419, 9420, 9521)));
        Lab lab = cluster.lab();
        for (String candidate : cluster.candidates()) {
            Files.writeString(lab.host(candidate).etc("mfsexports.cfg"), "* /a rw,alldir\n", StandardOpenOption.APPEND);
        }
        setClientPortKeys(OLD_KEYS);
        StandaloneMaster unmanaged = StandaloneMaster.startOnVirtualIp(lab.host("m1"));
        lab.start("cs1");
        lab.start("cs2");
        try (ClientWorkload workload = new ClientWorkload(cluster)) {
            long startNanos = System.nanoTime();
            assertThat(doctor())
                    .contains("[config-warning]", "mfsexports.cfg, line 3: unknown option")
                    .doesNotContain("[config-error]", "[check-failed]")
                    .doesNotContainPattern("(?s)Passed:.*mfsexports.cfg");

            setClientPortKeys(""); // The running mfsmaster keeps its port.
            assertThat(doctor()).contains("[config-error]", "[check-failed]", "9521");
            startAgents();
            cluster.awaitProblem("m1", "config-error", "9521");
            assertThat(cluster.mfsha("m1", "adopt", "--force").output()).contains("could not adopt", "9521");
            assertThat(unmanaged.isRunning()).isTrue();

            setClientPortKeys(OLD_KEYS);
            for (String node : NODES) {
                lab.kill(node, ProcessSelector.AGENT);
                Await.until(
                        "the exit of the agent",
                        Cluster.TIMEOUT,
                        () -> lab.processes(node, ProcessSelector.AGENT).isEmpty());
            }
            startAgents();
            assertThat(cluster.mfsha("m1", "status").output()).startsWith("Leader:     not elected yet; the unmanaged");
            lab.agent("m1").adopt();
            cluster.restoreSteadyState();
            for (String candidate : cluster.candidates()) {
                cluster.awaitDegradation("m1", candidate, "config-warning", "mfsexports.cfg, line 3");
            }

            Commands.Result switchover = cluster.mfsha("m1", "switchover", "m2");
            assertThat(switchover.exit()).as(switchover.output()).isZero();
            workload.assertNothingLostSince(startNanos);
        }
    }

    private String doctor() throws Exception {
        return cluster.mfsha("m1", "doctor", "--verbose").output();
    }

    private void setClientPortKeys(String lines) throws IOException {
        for (String candidate : cluster.candidates()) {
            Path cfg = cluster.lab().host(candidate).etc("mfsmaster.cfg");
            Files.writeString(cfg, Files.readString(cfg).replaceAll("MATOC[LU]_LISTEN_.*\n", "") + lines);
        }
    }

    private void startAgents() throws Exception {
        for (String node : NODES) {
            cluster.lab().start(node);
        }
        cluster.awaitNotReady("m1", "m1", "awaiting-adoption");
        cluster.awaitStatus(
                "m1",
                "that all nodes are reachable",
                status -> status.nodes().stream().allMatch(AgentStatus.Node::reachable));
    }
}

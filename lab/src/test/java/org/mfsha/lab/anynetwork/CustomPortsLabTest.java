package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.watch.SplitBrainMonitor;
import org.mfsha.moosefs.config.MasterPorts;

/** Tests a cluster whose mfsmaster listens on non-default ports. */
@Tag("long")
class CustomPortsLabTest extends SharedClusterTests {
    private static final MasterPorts PORTS = new MasterPorts(19_419, 19_420, 19_421);

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withPorts(PORTS));
    }

    @Test
    void clientsContinueWhenLeaderHostFails(@TempDir Path directory) throws Exception {
        try (ClientWorkload workload = new ClientWorkload(cluster);
                SplitBrainMonitor monitor = SplitBrainMonitor.start(cluster.lab(), directory.resolve("wire"))) {
            cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
            long fault = System.nanoTime();
            cluster.lab().powerOff(leader);

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            workload.assertNothingLostSince(fault);
            assertThat(monitor.servingSequence()).containsExactly(leader, standby);
            assertThat(monitor.overlaps()).as(Cluster.SAFETY_VIOLATION).isEmpty();
        }
    }

    @Test
    void standbyWithDifferentPortsReplicatesButIsNotReadyToTakeOver() throws Exception {
        Path cfg = cluster.lab().host(standby).etc("mfsmaster.cfg");
        String original = Files.readString(cfg);
        cluster.stopAgent(standby);
        Files.writeString(cfg, original.replace("= 194", "= 294"));
        cluster.lab().start(standby);
        cluster.awaitNotReady(leader, standby, "ports-differ", PORTS.toString());

        Files.createFile(cluster.lab().mount("client1").resolve("while-ports-differ"));
        cluster.awaitStatus(
                standby,
                "that it has all changelog entries",
                status -> status.node(standby)
                        .filter(node -> node.positionEpoch() == epoch && node.lagEntries() == 0)
                        .isPresent());

        cluster.stopAgent(standby);
        Files.writeString(cfg, original);
        cluster.lab().start(standby);
        cluster.awaitHot(standby);
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
    }
}

package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests what a takeover reports after all agents have been stopped and started again. */
@Tag("long")
class CleanStopLabTest extends SharedClusterTests {
    @Test
    void cleanStopUnderLoadLosesNothingAndReportsThat() throws Exception {
        try (ClientWorkload workload = new ClientWorkload(cluster)) {
            long startNanos = System.nanoTime();
            stop("TERM", standby, "w1", leader);
            assertThat(cluster.log(leader)).contains("shutting down without a new leader");

            TakeoverInfo takeover = restart();

            assertThat(takeover.hasAllAcked()).as(takeover.toString()).isTrue();
            workload.assertNothingLostSince(startNanos);
            assertThat(cluster.mfsha(takeover.leader(), "history").output()).doesNotContain("LOST");
        }
    }

    @Test
    void leaderWhoseAgentWasKilledStillHasEveryConfirmedChange() throws Exception {
        stop("TERM", standby, "w1");
        stop("KILL", leader);

        assertThat(restart().hasAllAcked()).isTrue();
    }

    private void stop(String signal, String... nodes) throws Exception {
        for (String node : nodes) {
            long agent = cluster.lab()
                    .processes(node, ProcessSelector.AGENT)
                    .getFirst()
                    .pid();
            Commands.run("kill", "-" + signal, Long.toString(agent));
            Await.until(
                    "all processes to exit on " + node,
                    Cluster.TIMEOUT,
                    () -> cluster.lab().processes(node, ProcessSelector.ALL).isEmpty());
        }
    }

    /** Starts the previous leader first, so that its evidence reaches the other candidate before an election. */
    private TakeoverInfo restart() throws Exception {
        cluster.lab().start(leader);
        cluster.awaitStatus(leader, "its start", _ -> true);
        cluster.lab().start(standby);
        cluster.awaitStatus(
                standby,
                "a heartbeat of " + leader,
                status ->
                        status.node(leader).filter(AgentStatus.Node::reachable).isPresent());
        cluster.restoreSteadyState();
        return cluster.lab().takeoverSince(epoch).orElseThrow();
    }
}

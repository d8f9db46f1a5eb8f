package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Lab;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;

/** Tests a clean stop of all agents, after which the previous leader is the last to start. */
@Tag("long")
@RequiresLab
@Timeout(300)
class RestartOrderLabTest {
    @Test
    void standbyWaitsForTheChangesThatTheLeaderMadeAfterItHadStopped() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec())) {
            Lab lab = cluster.lab();
            AgentStatus before = cluster.leader();
            String leader = before.node();
            String standby = cluster.otherCandidate(leader);
            Path writer = lab.mount("client1");
            Path reader = lab.mount("client2");
            lab.awaitSynchronous(Cluster.TIMEOUT);

            Cluster.terminateAgent(lab, standby);
            Files.createDirectory(writer.resolve("last"));
            Cluster.terminateAgent(lab, "w1");
            Cluster.terminateAgent(lab, leader);
            assertThat(lab.host("w1").var("mfsha").resolve("in-sync")).content().doesNotContain(standby);

            lab.start(standby);
            lab.start("w1");
            AgentStatus waiting = cluster.awaitStatus(
                    standby,
                    "the end of its first campaign",
                    status -> status.epoch() > before.epoch() || status.isNotReady(standby, "entries-missing"));
            lab.start(leader);
            cluster.restoreSteadyState();

            assertThat(reader.resolve("last")).isDirectory();
            assertThat(waiting.isNotReady(standby, "entries-missing")).isTrue();
        }
    }
}

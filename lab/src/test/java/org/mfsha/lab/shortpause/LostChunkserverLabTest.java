package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.TwoMountsTests;
import org.mfsha.lab.system.Await;

/** Tests that the agents reset the connections with a standby's chunkserver only if its host does not respond. */
@Tag("long")
class LostChunkserverLabTest extends TwoMountsTests {
    private static final String RESET = "reset a connection with the chunkserver";

    @Test
    void resetsNothingForAStoppedAgentAndLosesNothingIfTheHostWasOnlyCutOff() throws Exception {
        String standby = cluster.otherCandidate(leader);
        cluster.lab().addChunkserver(standby, 1);
        int files = 0;
        cluster.lab().kill(standby, ProcessSelector.AGENT);
        while (files < 50 || cluster.leader().node(standby).orElseThrow().reachable()) {
            Files.writeString(first.resolve("file" + files++ % 50), "old");
        }
        // The agents must keep watching a host whose agent has been stopped for longer than their 30 s.
        Thread.sleep(Duration.ofSeconds(30));
        // Synchronous replication can hold the master's messages in the same way.
        cluster.filter(standby, "input", "tcp sport 9420 drop");
        Await.until(
                "the master's fourth retransmission",
                Cluster.TIMEOUT,
                () -> cluster.on(leader, "ss", "-tni", "sport = :9420").output().contains("backoff:4"));
        cluster.on(standby, "nft", "delete table ip fault");
        assertThat(cluster.log(leader)).doesNotContain(RESET);

        cluster.lab().cut(standby);
        cluster.awaitLog(leader, RESET);
        Files.writeString(first.resolve("file0"), "new");
        cluster.lab().heal(standby);
        for (int file = 1; file < 50; file++) {
            Files.writeString(first.resolve("file" + file), "new");
        }
        try (var fresh = cluster.lab().mountTemporarily("client2")) {
            for (int file = 0; file < 50; file++) {
                assertThat(fresh.path().resolve("file" + file)).hasContent("new");
            }
        }
    }
}

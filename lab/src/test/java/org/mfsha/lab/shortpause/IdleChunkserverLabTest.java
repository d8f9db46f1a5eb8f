package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;

/**
 * Tests that a chunkserver reconnects although it waits for the reply to its registration, on a connection that the new
 * leader does not know and therefore cannot reset.
 */
@RequiresLab
@Tag("long")
class IdleChunkserverLabTest {
    private static final List<String> NODES = List.of("m1", "m2", "w1");

    @AutoClose
    private Cluster cluster;

    private Lab lab;
    private AgentStatus before;

    @BeforeEach
    void start() throws Exception {
        cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 1, 1));
        lab = cluster.lab();
        before = cluster.leader();
        // No file is written, because the mount would keep a connection to the chunkserver, and thereby wake it.
        cluster.awaitStatus(before.node(), "the end of the recovery", status -> !status.recovering());
    }

    /** The kernel of the hanging leader accepts the chunkserver's next connection, and acknowledges its request. */
    private void hangUntilChunkserverAwaitsRegistration(List<String> hosts) throws Exception {
        for (String host : hosts) {
            lab.freeze(host, new ProcessSelector.Named("mfsha-guard")); // It would remove the virtual IP.
        }
        for (String host : hosts) {
            lab.freeze(host, ProcessSelector.ALL);
        }
        String first = connection();
        assertThat(first).isNotEmpty();
        Await.until("the chunkserver's next connection", Cluster.TIMEOUT, () -> {
            String current = connection();
            return !current.isEmpty() && !current.equals(first);
        });
    }

    /** Returns the chunkserver's own endpoint of its connection to mfsmaster if all data has been acknowledged. */
    private String connection() throws IOException, InterruptedException {
        String[] fields = cluster.on("cs1", "ss", "-Htn", "state", "established", "dport = :9420")
                .output()
                .strip()
                .split("\\s+", -1);
        return fields.length == 4 && fields[1].equals("0") ? fields[2] : "";
    }

    private void assertChunkserverReconnects() throws Exception {
        String leader = cluster.awaitLeaderAbove(before.epoch()).node();
        long start = System.nanoTime();
        cluster.awaitStatus(
                leader, "the chunkserver", status -> status.recovery().chunkserversConnected() == 1);
        System.out.printf("the chunkserver reconnected after %d ms%n", (System.nanoTime() - start) / 1_000_000);
        try (Lab.TemporaryMount fresh = lab.mountTemporarily("client1")) {
            assertThat(Files.writeString(fresh.path().resolve("file"), "data")).hasContent("data");
        }
    }

    @Test
    void reconnectsAfterHangAndPowerCutOfAllNodes() throws Exception {
        hangUntilChunkserverAwaitsRegistration(NODES);
        lab.powerOff(NODES.toArray(String[]::new));
        for (String node : NODES) {
            lab.powerOn(node);
        }

        assertChunkserverReconnects();
    }

    @Test
    void reconnectsAfterTakeoverFromHostThatHung() throws Exception {
        hangUntilChunkserverAwaitsRegistration(NODES);
        lab.powerOff(before.node());
        lab.thaw("w1", ProcessSelector.ALL);
        lab.thaw(cluster.otherCandidate(before.node()), ProcessSelector.ALL);

        assertChunkserverReconnects();
    }
}

package org.mfsha.lab.shortpause;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.SYNC;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.fixture.ChunkCopies;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.TwoMountsTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests a typical small cluster in which one of three chunkservers runs on the leader's host and fails with it. */
@Tag("long")
class ColocatedChunkserverLabTest extends TwoMountsTests {
    private static final int FILES = 12;

    /** Starts a cluster in which any wait for the failed chunkserver would exceed the test's timeout. */
    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), ColocatedChunkserverLabTest::setLongChunkserverWait);
    }

    static void setLongChunkserverWait(Cluster cluster) throws IOException {
        cluster.setOnCandidates("CHUNKSERVER_WAIT_MILLIS", "60000");
        cluster.setOnCandidates("REPLICATIONS_DELAY_SECONDS", "600");
    }

    @Test
    @Tag("moosefs")
    @Timeout(55)
    void readsAndWritesDoNotWaitForChunkserverOnFailedHost() throws Exception {
        loseLeaderWithItsChunkserver();
    }

    final void loseLeaderWithItsChunkserver() throws Exception {
        cluster.lab().addChunkserver(leader, 1);
        Path disk = cluster.lab().host(leader).var("hdd");
        int written = 0;
        while (written < FILES
                || Commands.run("find", disk.toString(), "-name", "*.mfs").isBlank()) {
            Files.writeString(first.resolve("file" + written++), "old");
        }

        cluster.lab().powerOff(leader);
        cluster.awaitLeaderAbove(epoch);

        for (int i = 0; i < written; i++) {
            Files.writeString(second.resolve("file" + i), " new", APPEND, SYNC);
            assertThat(first.resolve("file" + i)).hasContent("old new");
        }
        Await.until(
                "the end of the recovery",
                Cluster.TIMEOUT,
                () -> !cluster.recovery().active());
        assertThat(new ChunkCopies(cluster.lab()).countOrVersionMismatches(2)).isEmpty();
    }
}

package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ChunkCopies;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;

/**
 * Tests that the new master does not replicate chunks while a slow chunkserver may still reconnect after a takeover.
 * MooseFS counts REPLICATIONS_DELAY_INIT from the start of the process (chunks.c, 3.0.117), which on a standby was long
 * ago. The new master would therefore immediately replicate chunks that already have enough copies.
 *
 * <p>A scan of all chunks takes at least a minute, and only that scan checks chunks written within the last hour. Once
 * replication is enabled, about one file in sixty is therefore replicated per second.
 */
@Tag("long")
@Tag("moosefs")
class NeedlessReplicationLabTest extends SharedClusterTests {
    private static final int FILES = 240;
    private static final int GOAL = 2;
    private static final int DELAY_SECONDS = 12;
    private static final ProcessSelector CHUNKSERVER = new ProcessSelector.Named("mfschunkserver");
    private static final String SLOW_SERVER = "cs3";

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 3, 1), NeedlessReplicationLabTest::setDelays);
    }

    private static void setDelays(Cluster cluster) throws IOException {
        cluster.setOnCandidates("REPLICATIONS_DELAY_SECONDS", Integer.toString(DELAY_SECONDS));
        for (String candidate : cluster.candidates()) {
            // With a delay of 0, every process is older than the delay, just as an hour-old standby is with the default
            // of one minute. Without rebalancing, only a missing chunkserver can cause a copy above the goal.
            Files.write(
                    cluster.lab().host(candidate).etc("mfsmaster.cfg"),
                    List.of(
                            "REPLICATIONS_DELAY_INIT = 0",
                            "CHUNKS_LOOP_MIN_TIME = 60",
                            "CHUNKS_WRITE_REP_LIMIT = 2,1,0,0"),
                    StandardOpenOption.APPEND);
        }
    }

    /**
     * Regression test for {@code RegistrationMonitor} and for the REPLICATIONS_DELAY_INIT that {@code MasterLauncher}
     * sets.
     */
    @Test
    void replicatesChunksOnlyAfterConfiguredDelayFollowingTakeover() throws Exception {
        Path mount = cluster.lab().mount("client1");
        awaitSpaceOfAllChunkservers(mount);
        for (int i = 0; i < FILES; i++) {
            Files.writeString(mount.resolve("file" + i), "content " + i);
        }
        var chunkCopies = new ChunkCopies(cluster.lab());
        chunkCopies.await(GOAL);
        cluster.lab().freeze(SLOW_SERVER, CHUNKSERVER);
        long failureNanos = System.nanoTime();
        cluster.lab().powerOff(leader);
        AgentStatus after = cluster.awaitLeaderAbove(epoch);

        // The first new copy shows when replication started. Without the delay, it starts as soon as two chunkservers
        // have reconnected.
        Await.until(
                "a new copy of an under-replicated chunk",
                Cluster.TIMEOUT,
                () -> countChunksAboveGoal(chunkCopies) > 0);

        assertThat(System.nanoTime() - failureNanos)
                .as("time until the first chunk was replicated")
                .isGreaterThan(TimeUnit.SECONDS.toNanos(DELAY_SECONDS));
        assertThat(cluster.leader()).returns(after.epoch(), AgentStatus::epoch);
    }

    /** A new chunkserver registers without space, and receives no copies until it has reported its disk. */
    private void awaitSpaceOfAllChunkservers(Path mount) throws Exception {
        FileStore disk = Files.getFileStore(cluster.lab().host(SLOW_SERVER).var("hdd"));
        long spaceOfOne = disk.getTotalSpace() - disk.getUnallocatedSpace() + disk.getUsableSpace();
        Await.until(
                "the space of three chunkservers",
                Cluster.TIMEOUT,
                () -> Files.getFileStore(mount).getTotalSpace() > 2.5 * spaceOfOne);
    }

    /** Returns the number of chunks that have more copies on disk than the goal. */
    private static long countChunksAboveGoal(ChunkCopies chunkCopies) throws IOException {
        return chunkCopies.all().values().stream()
                .filter(copies -> copies.size() > GOAL)
                .count();
    }
}

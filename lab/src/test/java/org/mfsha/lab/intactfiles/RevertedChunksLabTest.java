package org.mfsha.lab.intactfiles;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;

/** Tests that {@code chunks-reverted} is not listed if mfsmaster accepts outdated copies that lack no write. */
@RequiresLab
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class RevertedChunksLabTest {
    private static void awaitRecovery(Cluster cluster) throws Exception {
        cluster.restoreSteadyState();
        cluster.lab().awaitChunkserverDisks(Cluster.TIMEOUT);
        RecoveryWait.awaitAgent(cluster.lab(), Cluster.TIMEOUT);
    }

    @Test
    void versionIncreaseThatReachesNoChunkserverIsNotReportedAsReverted() throws Exception {
        var site = new SmallSite(2, 1, false, false, 0);
        try (Cluster cluster =
                Cluster.start(Cluster.spec().withHosts(2, 1, 0, 1), prepared -> site.prepare(prepared.lab()))) {
            Lab lab = cluster.lab();
            site.complete(lab);
            awaitRecovery(cluster);
            Path path = Files.writeString(lab.mount("client1").resolve("file"), "11");
            lab.switchover(Optional.empty()); // The next write then increases the chunk's version.
            awaitRecovery(cluster);
            String leader = cluster.leader().node();

            try (var file = new RandomAccessFile(path.toFile(), "rw")) {
                var write = new FutureTask<>(() -> {
                    file.write('2');
                    file.getFD().sync();
                    return path;
                });
                // The standby stays down, because its takeover would undo the increase.
                lab.kill(cluster.otherCandidate(leader), ProcessSelector.AGENT);
                cluster.dropOutput(leader, "tcp sport 9420");
                Thread.ofPlatform().daemon().start(write);
                Thread.sleep(Duration.ofSeconds(25)); // Both ends give the connections up.
                cluster.on(leader, "nft", "delete table ip fault");
                // Beside placeholder chunkservers, only the chunk loop returns to the previous version.
                write.get(Cluster.CHUNK_LOOP.plus(Cluster.TIMEOUT).toSeconds(), TimeUnit.SECONDS);
            }

            Await.until(
                    "the agent to examine the acceptance",
                    Cluster.TIMEOUT,
                    () -> cluster.log(leader).contains(" of chunk "));
            try (var fresh = lab.mountTemporarily("client1")) {
                assertThat(Path.of(fresh.path() + "/file")).hasContent("21");
            }
            cluster.awaitNoProblem(leader, "chunks-reverted");
            cluster.awaitNoProblem("w1", "chunks-reverted");
            assertThat(cluster.log(leader)).contains("no write is lost").doesNotContain("check the files");
            assertThat(cluster.mfsha(leader, "history").output()).doesNotContain("outdated", "RISK");
        }
    }
}

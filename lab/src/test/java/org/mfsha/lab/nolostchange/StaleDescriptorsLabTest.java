package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.load.OpenDescriptors;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Partitions an asynchronous leader from its peers, but not from its clients, which keep their new files open. The
 * system property {@code mfsha.test.partitions} sets the number of partitions.
 */
@Tag("long")
class StaleDescriptorsLabTest extends SharedClusterTests {
    private static final int PARTITIONS = Integer.getInteger("mfsha.test.partitions", 2);
    private static final int TREE_FILES = 2_000;
    private static final int MIN_LOST_FILES = 20;

    @Override
    protected Cluster startCluster() throws Exception {
        Cluster started = Cluster.start(Cluster.spec(), prepared -> prepared.setOnCandidates("SYNCHRONOUS", "off"));
        Path tree = Files.createDirectory(started.lab().mount("client1").resolve("tree"));
        for (int i = 0; i < TREE_FILES; i++) {
            Files.createFile(tree.resolve("file-" + i));
        }
        return started;
    }

    @Test
    @Timeout(3_600)
    void descriptorsOfLostFilesReachNoOtherFile() throws Exception {
        for (int i = 0; i < PARTITIONS; i++) {
            resetSharedCluster();
            try (OpenDescriptors descriptors = descriptors()) {
                partitionAndVerify(descriptors);
            }
        }
    }

    @Test
    void standbyThatDoesNotKnowTheFreeInodesSavesCheckpointBeforeItTakesOver() throws Exception {
        try (OpenDescriptors descriptors = descriptors()) {
            snapshot("client1", "overwritten");
            snapshot("client1", "overwritten");

            partitionAndVerify(descriptors);
        }

        assertThat(cluster.log(standby)).contains("saves and reloads its metadata");
    }

    private OpenDescriptors descriptors() throws Exception {
        return new OpenDescriptors(cluster.lab().mount("client1"), cluster.lab().mount("client2"), "open-" + epoch);
    }

    private void partitionAndVerify(OpenDescriptors descriptors) throws Exception {
        String peers = "{ " + cluster.lab().host(standby).address() + ", "
                + cluster.lab().host("w1").address() + " }";
        nft("add table ip partition; add chain ip partition in { type filter hook input priority 0; };"
                + " add chain ip partition out { type filter hook output priority 0; }");
        try {
            // Replication stops first, so that thousands of inodes are lost regardless of this machine's speed.
            nft("add rule ip partition out ip daddr " + peers + " ip protocol tcp drop");
            snapshot("client1", "lost-" + epoch);
            descriptors.start(6, Duration.ofMillis(2));
            Await.until("files that are not replicated", Cluster.TIMEOUT, () -> descriptors.count() >= MIN_LOST_FILES);
            nft("add rule ip partition out ip daddr " + peers + " drop; add rule ip partition in ip saddr " + peers
                    + " drop");
            cluster.awaitLeaderAbove(epoch);
            snapshot("client2", "new-" + epoch);

            OpenDescriptors.Outcome outcome = descriptors.verify();

            assertThat(outcome.lost()).isGreaterThanOrEqualTo(MIN_LOST_FILES);
            assertThat(outcome.violations()).isEmpty();
        } finally {
            nft("delete table ip partition");
        }
    }

    private void snapshot(String client, String name) throws Exception {
        Path mount = cluster.lab().mount(client);
        run(
                client,
                "mfsmakesnapshot",
                "-o",
                mount.resolve("tree") + "/",
                mount.resolve(name).toString());
    }

    private void nft(String script) throws Exception {
        run(leader, "nft", script);
    }

    private void run(String host, String... command) throws Exception {
        Commands.Result result = cluster.on(host, command);
        assertThat(result.exit()).as(result.output()).isZero();
    }
}

package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ArchiveSearch;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests a node that rejoins with changelog entries that the new leader never received. */
class ReturningNodeLabTest extends SharedClusterTests {
    private Path mount;
    private List<String> standbys;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(3, 2, 0, 1), Cluster::setAsynchronous);
    }

    @BeforeEach
    void findMountAndStandbys() throws Exception {
        mount = cluster.lab().mount("client1");
        standbys = cluster.candidates().stream()
                .filter(name -> !name.equals(leader))
                .toList();
    }

    /**
     * Regression test for {@code ReplicaSources}: a former leader's changelog is compared with the new leader's
     * lineage, and the diverged entries are reported and removed.
     */
    @Tag("guarantee")
    @Test
    void formerLeaderReportsAndQuarantinesLostEntriesAndRejoinsAsStandby() throws Exception {
        standbys.forEach(this::blockReplicationTo);
        Files.createDirectory(mount.resolve("only-here"));
        // mfsmaster may reply to the client before it sends the entry to its agent.
        Await.until(
                "the entry to reach the leader's changelog copy",
                Cluster.TIMEOUT,
                () -> hasEntryFor(leader, "leader-log", "only-here"));

        cluster.lab().powerOff(leader);
        cluster.awaitLeaderAbove(epoch);
        Await.until(
                "the unreplicated directory to disappear",
                Cluster.TIMEOUT,
                () -> !Files.exists(mount.resolve("only-here")));
        Files.createDirectory(mount.resolve("afterwards"));
        cluster.restoreSteadyState();

        assertLossReportedAndQuarantined(leader, "only-here");
        assertThat(mount.resolve("afterwards")).isDirectory();
        assertThat(mount.resolve("only-here")).doesNotExist();
    }

    /**
     * Regression test for {@code ReplicaController}: a standby that has entries beyond the new leader's history must
     * not keep replicating with its diverged replica.
     */
    @Tag("long")
    @Test
    void standbyAheadOfNewLeaderReportsAndQuarantinesExtraEntries() throws Exception {
        String behind = standbys.getFirst();
        String ahead = standbys.getLast();
        blockReplicationTo(behind);
        Files.createDirectory(mount.resolve("ahead"));
        Await.until(
                "the changelog entry to reach " + ahead,
                Cluster.TIMEOUT,
                () -> hasEntryFor(ahead, "replicas", "ahead"));

        cluster.lab().cut(ahead);
        cluster.lab().powerOff(leader);
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(behind);
        Files.createDirectory(mount.resolve("later"));
        cluster.restoreSteadyState();

        assertLossReportedAndQuarantined(ahead, "ahead");
        assertLossReportedAndQuarantined(leader, "ahead");
        assertThat(mount.resolve("later")).isDirectory();
        assertThat(mount.resolve("ahead")).doesNotExist();
        assertThat(cluster.leader().node()).isEqualTo(behind);
    }

    private void assertLossReportedAndQuarantined(String host, String name) throws Exception {
        assertThat(cluster.lab().agent(host).history())
                .flatExtracting(takeover -> takeover.lost())
                .anyMatch(change -> change.contains("\"/" + name + "\""));
        cluster.awaitProblem(host, "changes-lost");
        Await.until("the diverged files to be quarantined", Cluster.TIMEOUT, () -> hasEntryFor(host, "archive", name));
        assertThat(cluster.leader().node(host)).get().returns("standby", AgentStatus.Node::role);
    }

    /**
     * Blocks replication from the leader to the given standby, until {@link Cluster#restoreSteadyState} removes the
     * rule.
     */
    private void blockReplicationTo(String standby) {
        try {
            cluster.filterFirst(
                    leader, "output", "ip daddr " + cluster.lab().host(standby).address() + " tcp sport 9419 drop");
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private boolean hasEntryFor(String host, String subdirectory, String name)
            throws IOException, InterruptedException {
        Path directory = cluster.lab().host(host).var("mfsha").resolve(subdirectory);
        return Commands.tryRun(ArchiveSearch.search("," + name + ",", directory))
                        .exit()
                == 0;
    }
}

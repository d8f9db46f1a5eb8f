package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/** Runs {@code mfsha test-failover} on the witness, so that its requests are forwarded to the leader. */
@Tag("long")
class TestFailoverLabTest extends SharedClusterTests {
    private static final String WITNESS = "w1";

    private Lab.TemporaryMount mount;
    private Path target;
    private Path output;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 2, 1));
    }

    @BeforeEach
    void mountOnWitness() throws Exception {
        mount = cluster.lab().mountTemporarily(WITNESS);
        target = Files.createTempDirectory(mount.path(), "target");
        output = Files.createTempFile(directory, "output", ".log");
    }

    @AfterEach
    void unmount() throws Exception {
        System.out.println(Files.readString(output));
        mount.close();
    }

    @Test
    void waitsForTheStandbyAndThenCausesACrashAndLeavesNothingInTheTrash() throws Exception {
        cluster.stopAgent(standby);
        cluster.awaitProblem(leader, "node-unreachable", standby);
        long pid = start();
        awaitOutput(pid, standby + " unreachable");
        assertThat(cluster.leader().node()).isEqualTo(leader);
        assertThat(target).isEmptyDirectory();

        cluster.lab().start(standby);
        awaitOutput(pid, "The test has passed");

        assertThat(Files.readString(output))
                .contains("New leader:   " + standby, " 0 missing")
                .doesNotContain("WARNING", "Longest wait: 0.0 s");
        assertThat(cluster.mfsha(standby, "history").output()).contains(standby + " from " + leader + ", master-lost");
        assertThat(target).isEmptyDirectory();
        try (Lab.TemporaryMount meta = cluster.lab().mountTemporarily(WITNESS, "-m", "-o", "mfsflattrash")) {
            assertThat(meta.path().resolve("trash").toFile().list()).containsExactly("undel");
        }
    }

    @Test
    void filesAreRemovedIfTheCommandIsKilledDuringTheTakeover() throws Exception {
        long pid = start();
        awaitOutput(pid, "killed the mfsmaster");

        Commands.run("kill", "-KILL", "--", "-" + pid);

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        Await.until("the removal", Cluster.TIMEOUT, () -> target.toFile().list().length == 0);
    }

    @Test
    void killsNothingWithoutConfirmationOrWithALocalDirectory() throws Exception {
        Advice.ofRefusal(cluster, WITNESS, "test-failover", target.toString()).mentions("cancelled");
        Advice.ofRefusal(cluster, WITNESS, "test-failover", "--yes", directory.toString())
                .mentions("not on a MooseFS mount");

        assertThat(cluster.leader().node()).isEqualTo(leader);
        assertThat(target).isEmptyDirectory();
    }

    private long start() throws Exception {
        Host host = cluster.lab().host(WITNESS);
        String program = cluster.lab().spec().agentProgram().toString();
        String config = host.etc("mfsha.cfg").toString();
        return Commands.start(
                host.namespace().inside(List.of(program, "test-failover", "--yes", "-c", config, target.toString())),
                output);
    }

    private void awaitOutput(long pid, String text) throws Exception {
        Await.until(
                "\"" + text + "\" in the output",
                Cluster.TIMEOUT.multipliedBy(4),
                () -> HostProcess.read(pid).isEmpty()
                        || Files.readString(output).contains(text));
        assertThat(Files.readString(output)).contains(text);
    }
}

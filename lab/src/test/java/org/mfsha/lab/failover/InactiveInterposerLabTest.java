package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.control.AgentStatus;

/** Tests a standby whose mfsmaster is started by a script that drops the interposer. */
@Tag("long")
class InactiveInterposerLabTest extends SharedClusterTests {
    private static final String WITNESS = "w1";
    private static final String CAUSE = "drops LD_PRELOAD";

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(
                Cluster.spec().withHosts(2, 1, 1, 1), prepared -> prepared.setOnCandidates("SYNCHRONOUS", "strict"));
    }

    @Test
    void standbyIsReportedAndTakesOverOnlyWithoutStrictMode() throws Exception {
        Path script = directory.resolve("mfsmaster");
        Path program = MooseFs.selected().program("mfsmaster");
        Files.writeString(script, "#!/bin/sh\nunset LD_PRELOAD\nexec " + program + " \"$@\"\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
        cluster.stopAgent(standby);
        cluster.set(standby, "MASTER_PROGRAM", script.toString());
        assertThat(cluster.mfsha(standby, "doctor").output()).contains("[interposer-inactive]", CAUSE);

        cluster.lab().start(standby);
        cluster.awaitProblem(WITNESS, "interposer-inactive", standby, CAUSE, "restart the agent");
        cluster.awaitNotReady(leader, standby, "interposer-inactive");
        Advice.ofRefusal(cluster, leader, "switchover", standby).mentions("is not a hot standby");
        // The standby still stores the second copy, so the leader serves.
        Path kept = Files.createDirectory(cluster.lab().mount("client1").resolve("kept"));

        cluster.lab().powerOff(leader);
        Advice advice = Advice.forNode(cluster, WITNESS, standby, "interposer-inactive");
        cluster.set(standby, "SYNCHRONOUS", advice.value("set SYNCHRONOUS = (\\w+)"));
        advice.follow(standby, "reload");

        assertThat(cluster.awaitLeaderAbove(epoch)).returns(standby, AgentStatus::node);
        Files.createDirectory(kept.resolve("after"));
        cluster.awaitProblem(WITNESS, "synchronous-failed");
        cluster.set(standby, "SYNCHRONOUS", "strict");
        Advice.ofRefusal(cluster, standby, "reload").mentions("cannot be strict", CAUSE);
    }
}

package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;

/** Tests a standby whose mfsmaster is started by a script that drops the interposer, or delays its self-test. */
@Tag("long")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class InactiveInterposerLabTest extends SharedClusterTests {
    private static final String WITNESS = "w1";
    private static final String CAUSE = "drops LD_PRELOAD";

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 1, 1));
    }

    /** Makes a shell command precede each start of the standby's mfsmaster, until {@link #endFault}. */
    private void stopStandbyAndInject(String command) throws Exception {
        Path fault = Files.writeString(directory.resolve("fault"), command);
        Path script = directory.resolve("mfsmaster-" + standby);
        Path program = MooseFs.selected().program("mfsmaster");
        cluster.stopAgent(standby);
        Files.writeString(script, "#!/bin/sh\n. " + fault + "\nexec " + program + " \"$@\"\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
        cluster.set(standby, "MASTER_PROGRAM", script.toString());
    }

    /** Leaves the script unchanged, because the agent tests a changed program anyway. */
    private void endFault() throws IOException {
        Files.writeString(directory.resolve("fault"), "");
    }

    @Test
    void problemClearsSoonAfterSelfTestHasTimedOut() throws Exception {
        stopStandbyAndInject("case $* in *self-test*) sleep 60 ;; esac");
        cluster.lab().start(standby);
        cluster.awaitProblem(standby, "interposer-unverified");

        endFault();

        cluster.awaitNoProblem(standby, "interposer-unverified");
    }

    @Test
    void standbyGetsInterposerWithoutRestartWhenCauseHasEnded() throws Exception {
        stopStandbyAndInject("unset LD_PRELOAD");
        cluster.lab().start(standby);
        cluster.awaitNotReady(leader, standby, "interposer-inactive");

        endFault();

        cluster.awaitHot(standby);
        // The second time, the self-test has already passed, and only the new mfsmaster lacks the library.
        cluster.awaitNoProblem(WITNESS, "interposer-inactive");
        Thread.sleep(Duration.ofSeconds(2)); // The agent checks its standby once a second, and logs nothing then.
        Files.writeString(directory.resolve("fault"), "unset LD_PRELOAD");
        cluster.lab().kill(standby, ProcessSelector.MFSMASTER);
        cluster.awaitNotReady(leader, standby, "interposer-inactive");
        endFault();
        cluster.awaitHot(standby);

        cluster.lab().switchover(Optional.of(standby));
        assertThat(cluster.awaitLeaderAbove(epoch)).returns(standby, AgentStatus::node);
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
        cluster.awaitNoProblem(WITNESS, "interposer-inactive");
    }

    @Test
    void incompatibleProgramIsReportedAtOnceAndTheLoadedStandbyStaysReady() throws Exception {
        stopStandbyAndInject("");
        cluster.lab().start(standby);
        cluster.awaitHot(standby);

        Files.writeString(directory.resolve("fault"), "unset LD_PRELOAD");
        Files.writeString(directory.resolve("mfsmaster-" + standby), "# upgraded\n", StandardOpenOption.APPEND);

        cluster.awaitProblem(WITNESS, "interposer-inactive", standby, "installed mfsmaster");
        assertThat(cluster.mfsha(standby, "doctor").output()).contains("[interposer-inactive]", CAUSE);
        cluster.awaitHot(standby);
        endFault();
        cluster.awaitNoProblem(WITNESS, "interposer-inactive");
    }

    @Test
    @Order(Integer.MAX_VALUE) // It leaves no cluster.
    void nodeWithoutInterposerNeverTakesOverButCanContinueWithPlainMooseFs() throws Exception {
        stopStandbyAndInject("unset LD_PRELOAD");
        assertThat(cluster.mfsha(standby, "doctor").output()).contains("[interposer-inactive]", CAUSE);

        cluster.lab().start(standby);
        cluster.awaitProblem(WITNESS, "interposer-inactive", standby, CAUSE, "restart the agent");
        cluster.awaitNotReady(leader, standby, "interposer-inactive");
        Advice.ofRefusal(cluster, leader, "switchover", standby).mentions("is not a hot standby");
        Files.createDirectory(cluster.lab().mount("client1").resolve("kept"));

        cluster.lab().kill(leader, ProcessSelector.AGENT);
        Advice.forNode(cluster, WITNESS, standby, "interposer-inactive").mentions("could lose confirmed changes");
        assertThat(cluster.mfsha(standby, "failover", "--yes").exit()).isNotZero();
        cluster.set(
                leader,
                "MASTER_PROGRAM",
                directory.resolve("mfsmaster-" + standby).toString());
        cluster.lab().start(leader);
        cluster.awaitNotReady(WITNESS, leader, "interposer-inactive");
        cluster.awaitNotReady(leader, standby, "interposer-inactive");
        assertThat(cluster.lab().leader()).isEmpty();

        // The lab has no systemd, so the first run ends where it would stop the agent.
        assertThat(cluster.mfsha(leader, "leave", "--yes", "--master").output()).contains("stop the agent");
        cluster.stopAgent(leader);
        assertThat(cluster.mfsha(leader, "leave", "--yes", "--master").output()).contains("has left the cluster");
        assertThat(cluster.lab().host(leader).var("mfs/metadata.mfs"))
                .content(StandardCharsets.ISO_8859_1)
                .contains("kept");
    }
}

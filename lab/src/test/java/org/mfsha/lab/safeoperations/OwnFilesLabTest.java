package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.Signals;

/**
 * Tests that no node serves with its own MooseFS configuration files, even without any {@code mfsha apply}. The
 * exports of m1 admit only client1, and those of m2 admit every host. mfsmount on client2 gives the verdict.
 */
@Tag("long")
@RequiresLab
@Timeout(300)
class OwnFilesLabTest {
    private static final String RESTRICTED = "10.77.0.71 / rw,alldirs,maproot=0:0\n";
    private static final String OPEN = "* / rw,alldirs,maproot=0:0\n";

    @AutoClose
    private Cluster cluster;

    private Lab lab;

    private void prepare(int witnesses) throws Exception {
        cluster = Cluster.prepare(Cluster.spec().withHosts(2, witnesses, 0, 2));
        lab = cluster.lab();
        Files.writeString(exports("m1"), RESTRICTED);
        Files.writeString(exports("m2"), OPEN);
    }

    private Path exports(String host) throws IOException {
        return lab.host(host).etc("mfsexports.cfg");
    }

    private void assertOnlyFirstClientIsAdmitted() throws Exception {
        try (Lab.TemporaryMount admitted = lab.mountTemporarily("client1")) {
            Files.createTempDirectory(admitted.path(), "admitted");
        }
        assertThatThrownBy(() -> lab.mountTemporarily("client2").close(), "the mount from the refused address")
                .hasMessageContaining("Permission denied");
    }

    @Test
    void refusedHostStaysRefusedAfterTakeoverAndAfterReloadOrRestartWithEditedFiles() throws Exception {
        prepare(1);
        cluster.restoreSteadyState();
        AgentStatus first = cluster.leader();
        assertOnlyFirstClientIsAdmitted();

        lab.powerOff("m1");
        AgentStatus second = cluster.awaitLeaderAbove(first.epoch());

        assertOnlyFirstClientIsAdmitted();
        assertThat(exports("m2")).hasContent(RESTRICTED);
        assertThat(lab.host("m2").etc("mfsexports.cfg.local.1")).hasContent(OPEN);

        Files.writeString(exports("m2"), OPEN);
        for (ProcessSelector program : List.of(ProcessSelector.MFSMASTER, ProcessSelector.AGENT)) {
            Signals.HUP.send(
                    lab.processes("m2", program).stream().map(HostProcess::pid).toList());
        }
        cluster.awaitProblem("m2", "config-not-applied", "mfsexports.cfg");
        assertOnlyFirstClientIsAdmitted();

        Files.writeString(exports("m1"), OPEN);
        Files.delete(exports("m2"));
        lab.powerOff("m2", "w1");
        for (String host : List.of("m1", "m2", "w1")) {
            lab.powerOn(host);
        }
        cluster.restoreSteadyState();
        AgentStatus third = cluster.awaitLeaderAbove(second.epoch());

        assertOnlyFirstClientIsAdmitted();
        lab.kill(third.node(), ProcessSelector.MFSMASTER);
        assertThat(cluster.awaitLeaderAbove(third.epoch()).node()).isNotEqualTo(third.node());
        assertOnlyFirstClientIsAdmitted();
    }

    @Test
    void externalElectionKeepsHostRefusedAndAppliesNothingThatCandidateWouldMiss() throws Exception {
        prepare(0);
        for (String node : cluster.candidates()) {
            cluster.set(node, "ELECTION", "external");
            lab.start(node);
        }
        promote("m1");
        cluster.awaitHot("m2");
        lab.powerOff("m1");

        promote("m2");

        assertOnlyFirstClientIsAdmitted();
        cluster.awaitProblem("m2", "node-unreachable", "m1");
        Files.writeString(exports("m2"), "10.9.9.9 / ro\n", StandardOpenOption.APPEND);
        Commands.Result refused = cluster.mfsha("m2", "apply");
        assertThat(refused.output()).contains("nothing was changed", "m1", "--force");
        assertThat(refused.exit()).isOne();
        assertThat(cluster.mfsha("m2", "apply", "--force").output()).contains("Applied MooseFS configuration 1");
    }

    /** Acts as the failover manager. */
    private void promote(String node) throws Exception {
        cluster.awaitStatus(
                node,
                "that it is a hot standby",
                status -> status.node(node).filter(AgentStatus.Node::hot).isPresent());
        lab.host(node).namespace().ip("addr", "add", Cluster.VIRTUAL_IP + "/24", "dev", "eth0");
        Commands.Result promoted = cluster.mfsha(node, "promote");
        assertThat(promoted.exit()).as(promoted.output()).isZero();
        Await.until(
                node + " as the leader",
                Cluster.TIMEOUT,
                () -> lab.leader().filter(status -> status.node().equals(node)).isPresent());
    }
}

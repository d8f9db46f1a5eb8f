package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostFaults;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Commands;

/**
 * Follows the {@link Advice} for the states without a leader that no other test reaches. In each test, the leader's
 * host is lost, and the standby cannot take over until the advice has been followed.
 */
@Tag("long")
class AdviceLabTest extends SharedClusterTests {
    private static final String WITNESS = "w1";

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 0, 0), prepared -> HostFaults.enable(prepared.lab()));
    }

    private void loseLeaderWhenStandbyReports(String id) throws Exception {
        cluster.awaitStatus(standby, id, status -> status.isNotReady(standby, id));
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
        cluster.lab().powerOff(leader);
    }

    private void loseQuorum() throws Exception {
        cluster.stopAgent(WITNESS);
        cluster.lab().powerOff(leader);
        cluster.awaitStatus(standby, "no quorum", status -> status.hasNoLeader("no-quorum"));
    }

    private void assertStandbyTakesOver() throws Exception {
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
    }

    @Test
    void standbyWhoseAgentPortIsBlockedDoesNotBlameTheLeader() throws Exception {
        cluster.filter(standby, "input", "meta l4proto { tcp, udp } th dport 9430 drop");
        cluster.awaitProblem(standby, "node-unreachable", leader, "port 9430");

        cluster.awaitNotReady(standby, standby, "address-unchecked", "port 9430");
        cluster.awaitProblem(leader, "report-missing", standby);

        assertThat(cluster.mfsha(standby, "status").output()).doesNotContain("mfsha leave", "without an agent");
        assertThat(cluster.mfsha(leader, "status").output()).contains("9430").doesNotContain("address-conflict");
    }

    @Test
    void nodeThatReceivesNoDatagramsIsOneProblemAndDoesNotCountAsAVoter() throws Exception {
        cluster.filter(WITNESS, "input", "udp dport 9430 drop");

        cluster.awaitProblem(leader, "messages-blocked", WITNESS, "UDP");

        assertThat(cluster.mfsha(leader, "status").output())
                .containsPattern("Redundant: +NO")
                .doesNotContain("node-unreachable");
    }

    @Test
    void stoppedMasterTakesOverAfterSigcontAndDoctorAndFailoverGiveSameAdvice() throws Exception {
        cluster.lab().freeze(standby, ProcessSelector.MFSMASTER);
        loseLeaderWhenStandbyReports("master-stopped");

        Advice.forNode(cluster, WITNESS, standby, "master-stopped").mentions("resume it with SIGCONT");
        Advice.ofRefusal(cluster, standby, "failover").mentions("resume it with SIGCONT");
        assertThat(cluster.mfsha(standby, "doctor").output()).contains("[no-leader]", "SIGCONT");
        cluster.lab().thaw(standby, ProcessSelector.MFSMASTER);

        assertStandbyTakesOver();
    }

    @Test
    void nodeWithWrongClockTakesOverAfterLimitIsRaised() throws Exception {
        Host host = cluster.lab().host(standby);
        try {
            HostFaults.shiftClock(host, Duration.ofSeconds(100));
            loseLeaderWhenStandbyReports("clock-wrong");

            Advice advice = Advice.forNode(cluster, WITNESS, standby, "clock-wrong");
            cluster.set(standby, advice.value("raise ([A-Z_]+)"), "200");
            advice.follow(standby, "reload");

            assertStandbyTakesOver();
        } finally {
            HostFaults.shiftClock(host, Duration.ZERO);
            cluster.set(standby, "MAX_CLOCK_OFFSET_SECONDS", "30");
            for (String node : List.of(standby, WITNESS)) { // Both remember the leader's wrong clock.
                cluster.stopAgent(node);
            }
        }
    }

    @Test
    void nodeWithOtherPortsTakesOverAfterTheyAreCorrected() throws Exception {
        Path cfg = cluster.lab().host(standby).etc("mfsmaster.cfg");
        String original = Files.readString(cfg);
        cluster.stopAgent(standby);
        Files.writeString(cfg, original.replace("= 94", "= 95"));
        cluster.lab().start(standby);
        loseLeaderWhenStandbyReports("ports-differ");

        Advice.forNode(cluster, WITNESS, standby, "ports-differ").mentions("set the same ports", "restart its agent");
        Files.writeString(cfg, original);
        assertThat(cluster.mfsha(standby, "step-down")).returns(0, Commands.Result::exit);
        Cluster.terminateAgent(cluster.lab(), standby);
        cluster.lab().start(standby);

        assertStandbyTakesOver();
    }

    @Test
    void nodeTakesOverAfterProgramOnItsPortIsStopped() throws Exception {
        loseQuorum();
        cluster.occupyClientPort(standby);

        Advice.forNode(cluster, standby, standby, "ports-in-use").mentions("9421", "stop it");
        cluster.lab().kill(standby, new ProcessSelector.Named("perl"));
        cluster.lab().start(WITNESS);

        assertStandbyTakesOver();
    }

    @Test
    void nodeTakesOverAfterItsAddressIsRestored() throws Exception {
        Host host = cluster.lab().host(standby);
        loseQuorum();
        host.namespace().ip("addr", "del", host.address() + "/24", "dev", "eth0");
        try {
            cluster.lab().start(WITNESS);
            Advice advice = Advice.forNode(cluster, standby, standby, "no-link");
            advice.mentions(host.address(), "restore the address");
            assertThat(advice.text()).as("membership changes need a leader").doesNotContain("mfsha member");
        } finally {
            host.namespace().ip("addr", "add", host.address() + "/24", "dev", "eth0");
        }

        assertStandbyTakesOver();
    }

    @Test
    void nodeThatMissedNewExportsTakesOverAfterTheyAreAppliedOnIt() throws Exception {
        cluster.stopAgent(standby);
        Path exports = cluster.lab().host(leader).etc("mfsexports.cfg");
        Files.writeString(exports, "10.9.9.9 / ro\n", StandardOpenOption.APPEND);
        assertThat(cluster.mfsha(leader, "apply")).returns(0, Commands.Result::exit);
        cluster.lab().powerOff(leader);
        cluster.lab().start(standby);

        Advice advice = Advice.forNode(cluster, WITNESS, standby, "config-outdated");
        Files.writeString(cluster.lab().host(standby).etc("mfsexports.cfg"), Files.readString(exports));
        advice.follow(standby, "apply");
        // The lost leader may or may not have removed the standby from the in-sync set before.
        AgentStatus elected = cluster.awaitStatus(
                standby,
                "the result of an election",
                status -> status.isLeader() || status.isNotReady(standby, "entries-missing"));
        if (!elected.isLeader()) {
            Advice.forNode(cluster, WITNESS, standby, "entries-missing").follow(standby, "failover", "--yes");
        }

        assertStandbyTakesOver();
    }

    @Test
    void stepDownOfLastHotStandbyNeedsTheAdvisedOption() throws Exception {
        loseQuorum();

        String option = Advice.ofRefusal(cluster, standby, "step-down").value("add (--[a-z-]+)");
        assertThat(cluster.mfsha(standby, "step-down", option)).returns(0, Commands.Result::exit);
        Cluster.terminateAgent(cluster.lab(), standby);
        cluster.lab().start(standby);
        cluster.lab().start(WITNESS);

        assertStandbyTakesOver();
    }

    /** Uses a cluster of its own, which lacks a candidate afterwards. */
    @Test
    void nodeThatMissedItsRemovalLeavesWithoutAffectingTheCluster() throws Exception {
        try (Cluster other = Cluster.start(Cluster.spec().withHosts(2, 1, 0, 0))) {
            String serving = other.leader().node();
            String removed = other.otherCandidate(serving);
            other.stopAgent(removed);
            assertThat(other.mfsha(serving, "member", "remove", removed)).returns(0, Commands.Result::exit);
            other.filter(removed, "input", "udp dport 9430 drop");
            other.lab().start(removed);

            Advice advice = Advice.forNode(other, removed, removed, "address-conflict");
            assertThat(advice.follow(serving, "status")).doesNotContain(removed);
            other.stopAgent(removed); // On a host with systemd, the command does this.
            assertThat(advice.follow(removed, "leave", "--yes")).contains("has left the cluster");

            assertThat(other.lab().hasVirtualIp(serving)).isTrue();
        }
    }
}

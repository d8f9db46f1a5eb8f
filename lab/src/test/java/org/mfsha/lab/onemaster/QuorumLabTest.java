package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.watch.ServingHosts;
import org.mfsha.lab.watch.SplitBrainMonitor;

/**
 * Tests that no node serves without a quorum, that the remaining node reports the reason, and that service resumes as
 * soon as there is a quorum again.
 */
class QuorumLabTest extends SharedClusterTests {
    private static final ProcessSelector GUARD = new ProcessSelector.Named("mfsha-guard");
    private static final Duration LONGER_THAN_THE_LEASE = Duration.ofMillis(1_500);

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 0, 0));
    }

    @Test
    void leaderKeepsServingWithoutWitness() throws Exception {
        cluster.stopAgent("w1");
        cluster.awaitProblem(leader, "node-unreachable", "w1");

        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
    }

    @Test
    void standbyWithoutQuorumReportsReasonAndTakesOverWhenWitnessReturns() throws Exception {
        cluster.stopAgent("w1");
        cluster.lab().powerOff(leader);

        awaitNoQuorumReport(standby, leader, "w1");
        Advice.forCluster(cluster, standby, "no-quorum").mentions("unreachable: ", "w1");
        assertNoHostIsServing();

        cluster.lab().start("w1");
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        assertThat(ServingHosts.among(cluster.lab(), cluster.candidates())).containsExactly(standby);
    }

    @Test
    void leaderWithoutQuorumStopsServingAndResumesWhenWitnessReturns() throws Exception {
        cluster.stopAgent("w1");
        cluster.stopAgent(standby);

        awaitNoQuorumReport(leader, standby, "w1");
        assertNoHostIsServing();

        cluster.lab().start("w1");
        assertThat(cluster.awaitLeaderAbove(0)).returns(leader, AgentStatus::node);
        awaitServing(leader);
    }

    /** On an overloaded host, the lease can lapse for a moment, and the guard can be late too. */
    @Test
    void sameMfsmasterResumesAfterLeaseHasLapsedWhileGuardWasStalled() throws Exception {
        Lab lab = cluster.lab();
        cluster.stopAgent(standby);
        lab.freeze(leader, GUARD);
        lab.cut("w1");

        Await.until("the removal of the virtual IP", Cluster.TIMEOUT, () -> !lab.hasVirtualIp(leader));
        HostProcess suspended = Await.value(
                "a suspended mfsmaster",
                Cluster.TIMEOUT,
                () -> lab.processes(leader, ProcessSelector.MFSMASTER).stream()
                        .filter(process -> process.state() == 'T')
                        .findAny());
        lab.heal("w1");
        cluster.awaitLeaderAbove(0);
        Thread.sleep(LONGER_THAN_THE_LEASE); // The command to resume expires in the guard's pipe.
        lab.thaw(leader, GUARD);

        awaitServing(leader);
        assertThat(lab.processes(leader, ProcessSelector.MFSMASTER))
                .map(HostProcess::pid)
                .contains(suspended.pid());
    }

    @Test
    void takeoverSucceedsAlthoughGuardOfNewLeaderStallsForLongerThanLease() throws Exception {
        int logged = cluster.log(standby).length();
        cluster.lab().freeze(standby, GUARD);
        cluster.lab().powerOff(leader);
        Await.until("the election", Cluster.TIMEOUT, () -> cluster.log(standby).indexOf("elected leader", logged) >= 0);
        Thread.sleep(LONGER_THAN_THE_LEASE);

        cluster.lab().thaw(standby, GUARD);

        awaitServing(standby);
        assertThat(cluster.log(standby).substring(logged)).doesNotContain("takeover failed");
    }

    /** The takeover tests rely on {@link SplitBrainMonitor} to detect two masters. */
    @Test
    void splitBrainMonitorDetectsSecondMaster(@TempDir Path directory) throws Exception {
        Path fakeMaster = Files.copy(
                Path.of("/usr/bin/perl"), directory.resolve("mfsmaster"), StandardCopyOption.COPY_ATTRIBUTES);
        // The host may have been the leader a moment ago, so the kernel may still have connections on this port.
        String listen = "use IO::Socket::INET;"
                + " my $s = IO::Socket::INET->new(Listen => 1, LocalPort => 9421, ReuseAddr => 1) or die; sleep 600";
        try (SplitBrainMonitor monitor = SplitBrainMonitor.start(cluster.lab(), directory.resolve("wire"))) {
            assertThat(monitor.overlaps()).as(Cluster.SAFETY_VIOLATION).isEmpty();

            cluster.on(standby, "ip", "address", "add", Cluster.VIRTUAL_IP + "/24", "dev", "eth0");
            Commands.start(
                    cluster.lab().host(standby).namespace().inside(List.of(fakeMaster.toString(), "-e", listen)),
                    directory.resolve("impostor.log"));

            Await.until(
                    "the monitor to detect both masters",
                    Cluster.TIMEOUT,
                    () -> !monitor.overlaps().isEmpty());
        } finally {
            cluster.lab().powerOff(standby);
        }
    }

    private void awaitNoQuorumReport(String node, String... unreachable) throws Exception {
        cluster.awaitStatus(
                node,
                "that there is no leader for lack of a quorum",
                status -> status.hasNoLeader("no-quorum", unreachable));
    }

    private void awaitServing(String node) throws Exception {
        Await.until(
                "only " + node + " to serve",
                Cluster.TIMEOUT,
                () -> ServingHosts.among(cluster.lab(), cluster.candidates()).equals(List.of(node)));
    }

    private void assertNoHostIsServing() throws IOException {
        assertThat(ServingHosts.among(cluster.lab(), cluster.candidates())).isEmpty();
    }
}

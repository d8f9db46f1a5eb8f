package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/** Tests with a real Prometheus that every kind of outage raises a critical alert, which ends after the repair. */
@Tag("long")
final class OutageAlertsLabTest extends SharedClusterTests {
    private static final Duration PAGING_TIMEOUT = Duration.ofMinutes(1);
    private static final String CRITICAL = "ALERTS{severity='critical'}";
    private static final String FIRING = "ALERTS{severity='critical', alertstate='firing'}";

    private Prometheus prometheus;
    private Path mount;

    private interface Step {
        void run() throws Exception;
    }

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 1, 1));
    }

    @BeforeAll
    void startPrometheus() throws Exception {
        prometheus = Prometheus.start(cluster);
        mount = cluster.lab().mount("client1");
    }

    @Test
    void pagesIfTheQuorumIsLost() throws Exception {
        assertPages(() -> cluster.lab().powerOff(standby, "w1"), () -> {});
    }

    @Test
    void pagesIfBothCandidatesAreDown() throws Exception {
        assertPages(() -> cluster.lab().powerOff(leader, standby), () -> {
            cluster.restoreSteadyState();
            for (String node : List.of(leader, standby, "w1")) { // The possible loss has its own critical alert.
                cluster.awaitProblem(node, "changes-lost");
                assertThat(cluster.mfsha(node, "history", "--acknowledge")).returns(0, Commands.Result::exit);
            }
        });
    }

    @Test
    void pagesIfAllAgentsAreDown() throws Exception {
        assertPages(
                () -> {
                    for (String node : List.of("w1", standby, leader)) {
                        cluster.lab().kill(node, ProcessSelector.AGENT);
                    }
                },
                () -> {});
    }

    @Test
    void pagesIfTheClientPortIsBlockedOnBothCandidates() throws Exception {
        assertPages(() -> dropOnCandidates("input", "iifname != lo tcp dport 9421"), () -> {});
    }

    @Test
    void pagesIfTheClientPortIsBlockedOnALeaderWithoutStandby() throws Exception {
        assertPages(
                () -> {
                    cluster.lab().powerOff(standby);
                    cluster.awaitProblem("w1", "no-hot-standby");
                    drop(leader, "input", "iifname != lo tcp dport 9421");
                },
                () -> {});
    }

    @Test
    void pagesIfAllChunkserversAreDown() throws Exception {
        assertPages(() -> cluster.lab().powerOff("cs1"), () -> cluster.lab().powerOn("cs1"));
    }

    /** The test of a standby cannot find this rule, so the leader first switches over. */
    @Test
    void pagesIfTheVirtualIpWorksOnNoCandidate() throws Exception {
        assertPages(() -> dropOnCandidates("output", "oifname != lo ip saddr " + Cluster.VIRTUAL_IP), () -> {});
    }

    @Test
    void pagesIfTheMasterHangsAndCannotBeReplaced() throws Exception {
        assertPages(
                () -> {
                    cluster.lab().freeze(standby, ProcessSelector.MFSMASTER);
                    AgentStatus status = cluster.awaitStatus(
                            leader,
                            "the stopped standby",
                            found -> found.node(standby)
                                    .orElseThrow()
                                    .notReadyId()
                                    .equals("master-stopped"));
                    assertThat(status.node(standby)).get().returns("standby", AgentStatus.Node::role);
                    List<Long> hung = masters();
                    cluster.lab().freeze(leader, ProcessSelector.MFSMASTER);
                    // The agent finally restarts mfsmaster. With a stalled disk, the new process would hang too.
                    Await.until("a new mfsmaster", PAGING_TIMEOUT, () -> !hung.containsAll(masters()));
                    cluster.lab().freeze(leader, ProcessSelector.MFSMASTER);
                },
                () -> {});
    }

    private List<Long> masters() throws IOException {
        return cluster.lab().processes(leader, ProcessSelector.MFSMASTER).stream()
                .map(HostProcess::pid)
                .toList();
    }

    @Test
    void pagesIfStrictReplicationHasNoStandby() throws Exception {
        cluster.setSynchronousMode("strict", cluster.candidates());
        try {
            assertPages(() -> cluster.lab().powerOff(standby), () -> {});
        } finally {
            cluster.restoreSteadyState();
            cluster.setSynchronousMode("on", cluster.candidates());
        }
    }

    @Test
    void pagesIfTheMasterExitsDuringAPause() throws Exception {
        assertPages(
                () -> {
                    assertThat(cluster.mfsha(leader, "pause")).returns(0, Commands.Result::exit);
                    cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
                },
                () -> assertThat(cluster.mfsha(leader, "resume")).returns(0, Commands.Result::exit));
    }

    /** Prometheus still reaches the leader, as it would over a management network. */
    @Test
    void pagesIfTheLeaderIsCutOffDuringAPause() throws Exception {
        assertPages(
                () -> {
                    assertThat(cluster.mfsha(leader, "pause")).returns(0, Commands.Result::exit);
                    drop(leader, "output", "oifname != lo th sport != 9431");
                },
                () -> {
                    assertThat(cluster.on(leader, "nft", "delete table ip fault"))
                            .returns(0, Commands.Result::exit);
                    Await.until(
                            "the end of the pause",
                            PAGING_TIMEOUT,
                            () -> cluster.mfsha(leader, "resume").exit() == 0);
                });
    }

    @Test
    void doesNotPageIfOnlyTheStandbyCannotReachTheVirtualIp() throws Exception {
        drop(standby, "output", "ip daddr " + Cluster.VIRTUAL_IP + " tcp dport 9421");

        prometheus.await(
                "count(mfsha_problems{id='leader-probe-blocked'} > 0) == 3"
                        + " unless on () mfsha_problems{severity='critical'} > 0",
                true,
                PAGING_TIMEOUT);
        assertThat(cluster.leader().node()).isEqualTo(leader);
    }

    private void dropOnCandidates(String hook, String match) throws Exception {
        drop(standby, hook, match);
        drop(leader, hook, match);
    }

    private void drop(String node, String hook, String match) throws Exception {
        cluster.filter(node, hook, match + " drop");
    }

    /** @param repair repairs what {@link Cluster#restoreSteadyState} does not */
    private void assertPages(Step fault, Step repair) throws Exception {
        cluster.awaitStatus(leader, "the end of its recovery", status -> !status.recovering());
        prometheus.await(CRITICAL, false, PAGING_TIMEOUT); // A pending alert would have a head start.

        long start = System.nanoTime();
        fault.run();
        var request = new FutureTask<>(() -> Files.writeString(Files.createTempFile(mount, "probe", ""), "data"));
        try {
            // A leader without a quorum serves until its lease expires, so the request must not start earlier.
            prometheus.await(CRITICAL, true, PAGING_TIMEOUT);
            Thread.ofPlatform().daemon().name("request").start(request);

            List<String> alerts = prometheus.await(FIRING, true, PAGING_TIMEOUT.minusNanos(System.nanoTime() - start));
            System.out.println("firing after " + (System.nanoTime() - start) / 1_000_000_000 + " s: " + alerts);
            assertThatThrownBy(() -> request.get(1, TimeUnit.SECONDS), "a client's request during the outage")
                    .isInstanceOf(TimeoutException.class);
        } finally {
            repair.run();
        }

        cluster.restoreSteadyState();
        assertThat(request.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).hasContent("data");
        prometheus.await(FIRING, false, PAGING_TIMEOUT);
    }
}

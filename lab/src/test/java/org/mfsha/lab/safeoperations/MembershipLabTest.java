package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/**
 * Tests adding and removing nodes under client load, and that the cluster then operates with the membership that it
 * reports.
 */
@Tag("long")
@RequiresLab
@Timeout(360)
class MembershipLabTest {
    private static final Path MFSHA = Path.of(System.getProperty("mfsha.root", ""))
            .toAbsolutePath()
            .resolve("bin")
            .resolve("mfsha");
    private static final String NEW_NODE = "m3";
    private static final String WITNESS = "w1";

    private Cluster cluster;
    private Lab lab;

    /**
     * Starts a cluster in which m3 is configured as if it had used a join token, but is not yet in the membership of
     * the other nodes.
     */
    @BeforeEach
    void startWithTwoCandidates() throws Exception {
        cluster = Cluster.prepare(Cluster.spec().withHosts(3, 1, 2, 2));
        lab = cluster.lab();
        String twoCandidates =
                "m1@" + lab.host("m1").address() + ", m2@" + lab.host("m2").address();
        for (String host : List.of("m1", "m2", WITNESS)) {
            cluster.set(host, "CANDIDATES", twoCandidates);
        }
        lab.startAll();
    }

    @AfterEach
    void removeCluster() throws IOException {
        cluster.close();
    }

    @Test
    void wipedWitnessDoesNotVoteAndIsReplacedUnderNewName() throws Exception {
        String leader = cluster.leader().node();
        cluster.stopAgent(WITNESS);
        Files.move(lab.host(WITNESS).var("mfsha"), lab.host(WITNESS).var("mfsha.old"));
        lab.start(WITNESS);
        cluster.awaitProblem(WITNESS, "no-voter-state");
        cluster.awaitProblem(leader, "no-voter-state");

        runExpectingSuccess(leader, "member", "remove", WITNESS);
        cluster.stopAgent(WITNESS);
        String replacement = "w2@" + lab.host(WITNESS).address();
        cluster.set(WITNESS, "NODE_NAME", "w2");
        cluster.set(WITNESS, "WITNESSES", replacement);
        lab.start(WITNESS);
        Await.until(
                "w2 to be added",
                Cluster.TIMEOUT,
                () -> attempt(leader, "member", "add", replacement, "--witness").exit() == 0);

        cluster.awaitHot(cluster.otherCandidate(leader));
        long epoch = cluster.leader().epoch();
        lab.powerOff(leader);
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(cluster.otherCandidate(leader));
    }

    @Test
    void addsAndRemovesNodesWithoutAffectingClients() throws Exception {
        AgentStatus first = cluster.leader();
        String leader = first.node();
        String other = leader.equals("m1") ? "m2" : "m1";
        cluster.awaitHot(other);
        List<Long> masterPid = masterPids(leader);
        try (var workload = new ClientWorkload(cluster)) {
            long startNanos = System.nanoTime();
            String added = NEW_NODE + "=" + lab.host(NEW_NODE).address();
            assertThat(runExpectingSuccess(WITNESS, "member", "add", added, "--dry-run"))
                    .contains("would be added", "Nothing was changed");
            assertThat(runExpectingRefusal(WITNESS, "member", "remove", other)).contains("add another node first");
            assertThat(runExpectingRefusal(WITNESS, "member", "add", "m4=10.77.0.14"))
                    .contains("mfsha invite --for m4@10.77.0.14");
            workload.printStalls("refused membership commands", startNanos);
            long changeStart = System.nanoTime();
            assertThat(runExpectingSuccess(WITNESS, "member", "add", added))
                    .contains("m3 is now added", "1 of 4 voters can fail");
            workload.printStalls("node added", changeStart);
            assertThat(runExpectingSuccess(WITNESS, "member", "add", added)).contains("is already a member");
            cluster.awaitHot(NEW_NODE);
            assertThat(runExpectingRefusal(other, "member", "remove", leader)).contains("`mfsha switchover` first");
            changeStart = System.nanoTime();
            assertThat(runExpectingSuccess(NEW_NODE, "member", "remove", other))
                    .contains(other + " is now removed", "1 of 3 voters can fail");
            workload.printStalls("node removed", changeStart);
            cluster.awaitProblem(other, "node-removed");

            assertThat(masterPids(leader))
                    .as("process ID of the serving mfsmaster")
                    .isEqualTo(masterPid);
            assertThat(cluster.log(leader)).doesNotContain("expired because no quorum renewed it", "the lease expired");
            workload.assertNothingLostSince(startNanos);
            for (String host : List.of(leader, NEW_NODE, WITNESS)) {
                cluster.awaitStatus(
                        host, "the new membership", status -> names(status).equals(sorted(leader, NEW_NODE, WITNESS)));
                assertThat(Files.readString(lab.host(host).etc("mfsha.cfg")))
                        .contains("m3@" + lab.host(NEW_NODE).address())
                        .doesNotContain(other + "@");
            }

            cluster.awaitStatus(
                    leader,
                    "that m3 is the synchronous standby",
                    status -> status.synchronous().equals(List.of(NEW_NODE)));
            long epoch = cluster.leader().epoch();
            long fault = System.nanoTime();
            lab.powerOff(leader);
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(NEW_NODE);
            workload.assertNothingLostSince(fault);
            String outdated =
                    "m1@" + lab.host("m1").address() + ", m2@" + lab.host("m2").address();
            cluster.set(leader, "CANDIDATES", outdated);
            lab.powerOn(leader);
            cluster.awaitHot(leader);
            assertThat(cluster.on(leader, "nft", "list", "ruleset").output())
                    .as("the hosts that may use the metalogger port, after a start with an outdated file")
                    .contains(lab.host(NEW_NODE).address())
                    .doesNotContain(lab.host(other).address());
            addNodeWhileLeaderIsKilled(other, NEW_NODE);
        }
    }

    /**
     * Adds a node and kills the leader's agent as soon as it has accepted the new membership. Some of the other nodes
     * may have accepted it, too.
     */
    private void addNodeWhileLeaderIsKilled(String node, String leader) throws Exception {
        String added = node + "=" + lab.host(node).address();
        long epoch = cluster.leader().epoch();
        var firstAttempt = CompletableFuture.supplyAsync(() -> attempt(WITNESS, "member", "add", added));
        cluster.awaitLog(leader, lab.host(NEW_NODE).address() + ", " + node + "@");
        lab.kill(leader, ProcessSelector.AGENT);
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isNotEqualTo(leader);
        firstAttempt.join();

        Await.until(
                "a retry of the command to succeed",
                Cluster.TIMEOUT,
                () -> attempt(WITNESS, "member", "add", added).exit() == 0);
        lab.start(leader);
        cluster.restoreSteadyState();
        assertThat(names(cluster.leader())).isEqualTo(sorted("m1", "m2", NEW_NODE, WITNESS));
    }

    private static List<String> names(AgentStatus status) {
        return status.nodes().stream().map(AgentStatus.Node::name).sorted().toList();
    }

    private static List<String> sorted(String... names) {
        return List.of(names).stream().sorted().toList();
    }

    private List<Long> masterPids(String host) throws IOException {
        return lab.processes(host, ProcessSelector.MFSMASTER).stream()
                .map(HostProcess::pid)
                .sorted()
                .limit(1) // Further processes are short-lived forks that save the metadata.
                .toList();
    }

    private String runExpectingSuccess(String host, String... arguments) {
        return mfsha(host, 0, arguments);
    }

    private String runExpectingRefusal(String host, String... arguments) {
        return mfsha(host, 1, arguments);
    }

    private String mfsha(String host, int expectedExit, String... arguments) {
        Commands.Result result = attempt(host, arguments);
        assertThat(result.exit()).as(result.output()).isEqualTo(expectedExit);
        return result.output();
    }

    private Commands.Result attempt(String host, String... arguments) {
        List<String> command = new ArrayList<>(List.of(MFSHA.toString()));
        command.addAll(List.of(arguments));
        try {
            command.addAll(List.of("-c", lab.host(host).etc("mfsha.cfg").toString()));
            return cluster.on(host, command.toArray(String[]::new));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}

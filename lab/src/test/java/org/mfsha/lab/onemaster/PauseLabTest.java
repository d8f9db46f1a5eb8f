package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.watch.ServingHosts;

/**
 * Tests that a paused cluster takes no action: no node takes over, mfsmaster is neither suspended nor killed, and every
 * node reports the reason.
 */
class PauseLabTest extends SharedClusterTests {
    private static final Duration LONG_PAUSE = Duration.ofHours(1);
    private static final Duration SHORT_PAUSE = Duration.ofSeconds(3);
    private static final String WITNESS = "w1";

    /** The agent logs this for every suspension of mfsmaster, whether the guard or the agent has decided on it. */
    private static final String SUSPENDED = "guard: suspended";

    /**
     * Several times the lease duration plus the detection time. Without a pause, the cluster would have reacted within
     * this time.
     */
    private static final long REACTION_TIME_MILLIS = 2_000;

    /** The length of the leader's log at the start of the test. Another test suspends mfsmaster on purpose. */
    private int logOffset;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 0, 0));
    }

    @BeforeEach
    void skipLogOfEarlierTests() throws IOException {
        logOffset = cluster.log(leader).length();
    }

    private void pause(String node, Duration duration) throws IOException {
        cluster.lab().agent(node).pause(duration, "a new switch");
    }

    private void awaitPause(String host, String phase) throws Exception {
        cluster.awaitStatus(
                host, "the pause phase " + phase, status -> status.pause().equals(Optional.of(phase)));
    }

    /** Sleeps for a fixed time. The tests expect that nothing happens, so there is no event to wait for. */
    private static void sleepForReactionTime() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(REACTION_TIME_MILLIS);
    }

    private void assertLeaderUnchangedAndNeverSuspended() throws Exception {
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
        assertThat(ServingHosts.among(cluster.lab(), cluster.candidates())).containsExactly(leader);
        assertThat(cluster.log(leader).substring(logOffset))
                .doesNotContain("expired because no quorum renewed it; suspending mfsmaster", SUSPENDED);
    }

    @Test
    void killedMfsmasterCausesNoTakeoverUntilResume() throws Exception {
        pause(WITNESS, LONG_PAUSE);
        assertThatThrownBy(() -> cluster.lab().agent(standby).switchover(Optional.empty()))
                .hasMessageContaining("resume it first");

        cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
        for (String host : new String[] {leader, standby, WITNESS}) {
            cluster.awaitProblem(host, "master-failed-during-pause", leader, "mfsha resume");
        }
        sleepForReactionTime();
        cluster.awaitStatus(
                WITNESS,
                "that there is no leader because of the pause",
                status -> status.hasNoLeader("paused") && status.epoch() == epoch);

        Advice.forCluster(cluster, WITNESS, "paused").follow(standby, "resume");
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        cluster.awaitStatus(WITNESS, "no pause", status -> status.pause().isEmpty());

        assertMfsmasterOfFrozenAgentIsFenced();
    }

    /**
     * Asserts that the extended lease of a pause does not outlive it: a node that becomes the leader again within the
     * hour must be fenced when its agent freezes.
     */
    private void assertMfsmasterOfFrozenAgentIsFenced() throws Exception {
        cluster.restoreSteadyState();
        long before = cluster.leader().epoch();
        cluster.lab().agent(standby).switchover(Optional.of(leader));
        AgentStatus again = cluster.awaitLeaderAbove(before);
        assertThat(again.node()).isEqualTo(leader);
        cluster.restoreSteadyState();

        int offset = cluster.log(leader).length();
        cluster.lab().freeze(leader, ProcessSelector.AGENT);
        assertThat(cluster.awaitLeaderAbove(again.epoch()).node()).isEqualTo(standby);
        assertThat(ServingHosts.among(cluster.lab(), cluster.candidates()))
                .as(Cluster.SAFETY_VIOLATION)
                .containsExactly(standby);

        // The other tests forbid this line, which proves something only if a suspension does log it.
        cluster.lab().thaw(leader, ProcessSelector.AGENT);
        cluster.awaitLog(leader, offset, SUSPENDED);
    }

    @Tag("long")
    @Test
    void pausedLeaderContinuesServingWithoutQuorumUntilPeersReturn() throws Exception {
        pause(standby, LONG_PAUSE);
        cluster.lab().freeze(WITNESS, ProcessSelector.AGENT);
        cluster.lab().freeze(standby, ProcessSelector.AGENT);
        cluster.awaitProblem(leader, "failure-during-pause", leader);
        sleepForReactionTime();
        assertLeaderUnchangedAndNeverSuspended();
        assertThatThrownBy(() -> cluster.lab().agent(leader).resume())
                .hasMessageContaining("the leader cannot reach a quorum");

        cluster.lab().thaw(WITNESS, ProcessSelector.AGENT);
        cluster.lab().thaw(standby, ProcessSelector.AGENT);
        cluster.awaitNoProblem(leader, "failure-during-pause");
        cluster.lab().agent(WITNESS).resume();
        assertLeaderUnchangedAndNeverSuspended();
        sleepForReactionTime();
        assertLeaderUnchangedAndNeverSuspended();
    }

    @Tag("long")
    @Test
    void pauseExpiresWithoutAffectingTheLeader() throws Exception {
        pause(leader, SHORT_PAUSE);
        awaitPause(WITNESS, "paused");
        for (String host : new String[] {leader, standby, WITNESS}) {
            cluster.awaitStatus(host, "no pause", status -> status.pause().isEmpty());
        }
        sleepForReactionTime();
        assertLeaderUnchangedAndNeverSuspended();
    }

    @Tag("long")
    @Test
    void pauseOutlastsTheAgentOfItsLeaderUntilThatStartsAgain() throws Exception {
        pause(leader, LONG_PAUSE);
        cluster.lab().kill(leader, ProcessSelector.AGENT);
        awaitPause(standby, "voter-paused");
        assertThatThrownBy(() -> cluster.lab().agent(standby).resume())
                .hasMessageContaining("whose agent did not respond")
                .hasMessageContaining("until");
        sleepForReactionTime();
        assertThat(ServingHosts.among(cluster.lab(), cluster.candidates())).isEmpty();

        Advice.ofRefusal(cluster, standby, "failover").mentions("`mfsha status`");
        Advice advice = Advice.forCluster(cluster, WITNESS, "paused");
        cluster.lab().start(advice.value("the agent on (\\S+) is started"));
        assertThat(cluster.awaitLeaderAbove(epoch).epoch()).isGreaterThan(epoch);
    }

    @Tag("long")
    @Test
    void pausedClusterGetsALeaderAfterAllHostsHaveStoppedAlthoughTheVotersBootLast() throws Exception {
        pause(leader, LONG_PAUSE);
        cluster.lab().powerOff(leader, standby, WITNESS);

        cluster.lab().powerOn(leader);
        cluster.awaitLog(leader, "its leader's agent was restarted");
        sleepForReactionTime();
        cluster.lab().powerOn(standby);
        cluster.lab().powerOn(WITNESS);

        assertThat(cluster.awaitLeaderAbove(epoch).epoch()).isGreaterThan(epoch);
    }
}

package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests the operator commands maintenance, switchover, failover and reload through the command line. */
class OperatorCommandsLabTest extends SharedClusterTests {
    private static final String WITNESS = "w1";

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 0, 1));
    }

    private static void assertSucceeded(Commands.Result result, String... expectedOutput) {
        assertThat(result.exit()).as(result.output()).isZero();
        assertThat(result.output()).contains(expectedOutput);
    }

    private static void assertRefused(Commands.Result result, String... expectedOutput) {
        assertThat(result.exit()).as(result.output()).isEqualTo(1);
        assertThat(result.output()).contains(expectedOutput);
    }

    @Test
    void nodeInMaintenanceModeDoesNotTakeOverEvenIfItIsTheLastCandidate() throws Exception {
        assertSucceeded(
                cluster.mfsha(WITNESS, "maintenance", standby, "on", "--reason", "new memory"),
                standby + " is in maintenance mode",
                "WARNING: no node can take over");
        cluster.stopAgent(standby);
        cluster.lab().start(standby);
        cluster.awaitStatus(
                WITNESS,
                "that " + standby + " replicates again and only maintenance mode keeps it from being ready",
                status -> status.node(standby)
                        .filter(node -> node.notReadyId().equals("maintenance"))
                        .filter(node -> node.notReadyReason().matches("[^;]*new memory[^;]*"))
                        .isPresent());
        assertRefused(cluster.mfsha(leader, "switchover", standby), standby + " is not a hot standby");
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);

        cluster.lab().powerOff(leader);
        Advice.forNode(cluster, WITNESS, standby, "maintenance").mentions("`mfsha maintenance " + standby + " off`");
        assertThat(Advice.forCluster(cluster, WITNESS, "no-node-ready").follow(WITNESS, "maintenance"))
                .contains("has left maintenance mode");
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        cluster.lab().powerOn(leader);
    }

    @Tag("long")
    @Test
    void leaderSwitchesOverBeforeEnteringMaintenanceMode() throws Exception {
        assertSucceeded(
                cluster.mfsha(WITNESS, "switchover", "--dry-run"),
                leader + " would switch over to " + standby,
                "Dry run: nothing was changed");
        assertThat(cluster.leader().epoch()).isEqualTo(epoch);

        assertSucceeded(
                cluster.mfsha(standby, "maintenance", leader, "on"),
                "switching over to " + standby,
                leader + " is in maintenance mode");
        assertThat(cluster.leader()).returns(standby, AgentStatus::node);
        cluster.awaitStatus(
                WITNESS,
                "that the former leader is in maintenance mode and the standby has taken over",
                status -> status.leader().equals(Optional.of(standby))
                        && status.node(leader)
                                .filter(node -> node.role().equals("maintenance"))
                                .isPresent());
        assertRefused(
                cluster.mfsha(WITNESS, "switchover", "--dry-run"), "would be refused", "no hot standby is available");

        assertSucceeded(cluster.mfsha(leader, "maintenance", leader, "off"), "has left maintenance mode");
        cluster.awaitHot(leader);
        assertSucceeded(
                cluster.mfsha(leader, "switchover"),
                leader + " is the leader in epoch",
                "ms after the takeover started");
    }

    /** The standby is down while the leader starts a new epoch, and then the leader's host fails. */
    @Tag("long")
    @Test
    void takeoverWithDataLossRequiresForcedFailoverByOperator() throws Exception {
        cluster.stopAgent(standby);
        cluster.lab().kill(leader, ProcessSelector.AGENT);
        cluster.lab().start(leader);
        long lostEpoch = cluster.awaitLeaderAbove(epoch).epoch();
        cluster.lab().powerOff(leader);
        cluster.lab().start(standby);
        cluster.awaitNotReady(WITNESS, standby, "entries-missing", "epoch " + lostEpoch, leader, "mfsha failover");

        assertRefused(
                cluster.mfsha(standby, "failover"),
                "will be LOST",
                cluster.lab().host("client1").address() + " /",
                "--yes");
        assertThat(cluster.lab().leader()).isEmpty();
        assertThat(Advice.forNode(cluster, WITNESS, standby, "entries-missing").follow(standby, "failover", "--yes"))
                .contains(standby + " is the leader in epoch");
        assertThat(cluster.awaitLeaderAbove(lostEpoch).node()).isEqualTo(standby);
        assertRefused(cluster.mfsha(standby, "failover", "--yes"), "so no failover is needed");

        cluster.lab().powerOn(leader);
        cluster.awaitHot(leader);
        assertThat(cluster.lab().agent(leader).history())
                .last()
                .satisfies(takeover -> assertThat(takeover.reason()).isEqualTo("forced"));
    }

    /**
     * The standby is down while the leader accepts further changes. After a power outage of all nodes, the standby
     * comes back before the leader.
     */
    @Tag("guarantee")
    @Test
    void outdatedStandbyWaitsForFormerLeaderAfterPowerOutage() throws Exception {
        Path mount = cluster.lab().mount("client1");
        cluster.lab().powerOff(standby);
        Files.createDirectory(mount.resolve("without-the-standby"));
        Path inSyncFile = cluster.lab().host(WITNESS).var("mfsha").resolve("in-sync");
        Await.until(
                "the witness to persist an in-sync set without the standby",
                Cluster.TIMEOUT,
                () -> !Files.readString(inSyncFile).contains(standby));
        cluster.lab().powerOff(leader);
        cluster.lab().powerOff(WITNESS);

        cluster.lab().powerOn(standby);
        cluster.lab().powerOn(WITNESS);
        cluster.awaitNotReady(WITNESS, standby, "entries-missing", leader, "mfsha failover");
        assertThat(cluster.lab().leader()).isEmpty();

        cluster.lab()
                .powerOn(Advice.forNode(cluster, WITNESS, standby, "entries-missing")
                        .value("bring back (\\w+)"));
        cluster.awaitLeaderAbove(epoch);
        assertThat(mount.resolve("without-the-standby")).isDirectory();
    }

    @Test
    void reloadAppliesAllConfigurationChangesOrNone() throws Exception {
        cluster.set(leader, "HOOK_TIMEOUT_SECONDS", "7");
        cluster.set(leader, "LEASE_MILLIS", "499");
        cluster.set(leader, "VERIFY_HOURS", "often");
        assertRefused(cluster.mfsha(leader, "reload"), "VERIFY_HOURS = often");
        cluster.set(leader, "VERIFY_HOURS", "12");
        assertRefused(cluster.mfsha(leader, "reload"), "nothing was changed", "LEASE_MILLIS has changed");
        assertRefused(cluster.mfsha(leader, "reload", "--json"), "\"restartRequired\" : [ \"LEASE_MILLIS\"");
        cluster.set(leader, "LEASE_MILLIS", "500");
        assertSucceeded(cluster.mfsha(leader, "reload"), "HOOK_TIMEOUT_SECONDS = 7", "VERIFY_HOURS = 12");

        long agent = cluster.lab()
                .processes(leader, ProcessSelector.AGENT)
                .getFirst()
                .pid();
        cluster.set(leader, "HOOK_TIMEOUT_SECONDS", "8");
        cluster.on(leader, "kill", "-HUP", Long.toString(agent));
        cluster.awaitLog(leader, "reloaded the configuration on SIGHUP: HOOK_TIMEOUT_SECONDS = 8");
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
        assertThat(cluster.lab().agent(leader).status().isLeader()).isTrue();
    }
}

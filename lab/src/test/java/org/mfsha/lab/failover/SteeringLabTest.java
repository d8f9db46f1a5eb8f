package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** What an administrator steers a cluster with, typed as people type it. */
class SteeringLabTest extends SharedClusterTests {
    private static final String WITNESS = "w1";

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 0, 1));
    }

    private static void assertDone(Commands.Result result, String... words) {
        assertThat(result.exit()).as(result.output()).isZero();
        assertThat(result.output()).contains(words);
    }

    private static void assertRefused(Commands.Result result, String... words) {
        assertThat(result.exit()).as(result.output()).isEqualTo(1);
        assertThat(result.output()).contains(words);
    }

    @Test
    void aNodeInMaintenanceDoesNotLeadNotEvenWhenNobodyElseIsLeft() throws Exception {
        assertDone(
                cluster.mfsha(WITNESS, "maintenance", standby, "on", "--why", "new memory"),
                standby + " is in maintenance",
                "No other standby is hot");
        cluster.stopAgent(standby);
        cluster.lab().start(standby);
        cluster.awaitStatus(
                WITNESS,
                standby + " follows again, and is not hot for its maintenance alone",
                status -> status.node(standby)
                        .filter(node -> node.whyNotHot().matches("in maintenance [^;]*new memory[^;]*"))
                        .isPresent());
        assertRefused(cluster.mfsha(leader, "switchover", standby), standby + " is not a hot standby");

        cluster.lab().powerOff(leader);
        cluster.awaitStatus(
                WITNESS,
                "whom to ask for a leader",
                status -> status.leader().isEmpty()
                        && status.whyNoLeader()
                                .filter(why -> why.contains("mfsha maintenance " + standby + " off"))
                                .isPresent());

        assertDone(cluster.mfsha(WITNESS, "maintenance", standby, "off"), "may lead again");
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        cluster.lab().powerOn(leader);
    }

    @Tag("long")
    @Test
    void aLeaderHandsOverBeforeItsMaintenance() throws Exception {
        assertDone(
                cluster.mfsha(WITNESS, "switchover", "--dry-run"),
                leader + " would hand over to " + standby,
                "Nothing was done");
        assertThat(cluster.leader().epoch()).isEqualTo(epoch);

        assertDone(
                cluster.mfsha(standby, "maintenance", leader, "on"),
                "handing over to " + standby,
                leader + " is in maintenance");
        assertThat(cluster.leader()).returns(standby, AgentStatus::node);
        cluster.awaitStatus(
                WITNESS,
                "that it is in maintenance while the other one leads",
                status -> status.leader().equals(Optional.of(standby))
                        && status.node(leader)
                                .filter(node -> node.role().equals("maintenance"))
                                .isPresent());
        assertRefused(cluster.mfsha(WITNESS, "switchover", "--dry-run"), "would be refused", "no standby is hot");

        assertDone(cluster.mfsha(leader, "maintenance", leader, "off"), "may lead again");
        cluster.awaitHot(leader);
        assertDone(cluster.mfsha(leader, "switchover"), leader + " leads epoch", "ms after it began to take over");
    }

    /** The standby slept while its leader began another epoch, and then the leader's host is lost. */
    @Tag("long")
    @Test
    void whereTheLatestChangesAreLostAnAdministratorDecides() throws Exception {
        cluster.stopAgent(standby);
        cluster.lab().kill(leader, ProcessSelector.AGENT);
        cluster.lab().start(leader);
        long lost = cluster.awaitLeaderAbove(epoch).epoch();
        cluster.lab().powerOff(leader);
        cluster.lab().start(standby);
        cluster.awaitProblem(
                WITNESS, standby + " is not hot", "epoch " + lost + " are on node " + leader, "mfsha failover");

        assertRefused(cluster.mfsha(standby, "failover"), "is LOST", "--yes");
        assertThat(cluster.lab().leader()).isEmpty();
        assertDone(cluster.mfsha(standby, "failover", "--yes"), standby + " leads epoch");
        assertThat(cluster.awaitLeaderAbove(lost).node()).isEqualTo(standby);
        assertRefused(cluster.mfsha(standby, "failover", "--yes"), "there is nothing to force");

        cluster.lab().powerOn(leader);
        cluster.awaitHot(leader);
        assertThat(cluster.lab().agent(leader).history())
                .last()
                .satisfies(takeover -> assertThat(takeover.reason()).isEqualTo("forced"));
    }

    /** The standby was off while its leader went on, and is back before it when a whole room has power again. */
    @Test
    void afterAPowerCutAnOldStandbyWaitsForTheLeadersData() throws Exception {
        Path mount = cluster.lab().mount("client1");
        cluster.lab().powerOff(standby);
        Files.createDirectory(mount.resolve("without-the-standby"));
        Path memory = cluster.lab().host(WITNESS).var("mfsha").resolve("in-sync");
        Await.until(
                "the witness's note of that",
                Cluster.LIMIT,
                () -> !Files.readString(memory).contains(standby));
        cluster.lab().powerOff(leader);
        cluster.lab().powerOff(WITNESS);

        cluster.lab().powerOn(standby);
        cluster.lab().powerOn(WITNESS);
        cluster.awaitProblem(WITNESS, standby + " is not hot", leader, "mfsha failover");
        assertThat(cluster.lab().leader()).isEmpty();

        cluster.lab().powerOn(leader);
        cluster.awaitLeaderAbove(epoch);
        assertThat(mount.resolve("without-the-standby")).isDirectory();
    }

    @Test
    void aChangedConfigurationTakesEffectWhollyOrNotAtAll() throws Exception {
        cluster.set(leader, "HOOK_LIMIT_SECONDS", "7");
        cluster.set(leader, "LEASE_MILLIS", "499");
        cluster.set(leader, "VERIFY_HOURS", "often");
        assertRefused(cluster.mfsha(leader, "reload"), "VERIFY_HOURS = often");
        cluster.set(leader, "VERIFY_HOURS", "12");
        assertRefused(cluster.mfsha(leader, "reload"), "nothing was changed", "LEASE_MILLIS has changed", "restart");
        cluster.set(leader, "LEASE_MILLIS", "500");
        assertDone(cluster.mfsha(leader, "reload"), "HOOK_LIMIT_SECONDS = 7", "VERIFY_HOURS = 12");

        long agent = cluster.lab()
                .processes(leader, ProcessSelector.AGENT)
                .getFirst()
                .pid();
        cluster.set(leader, "HOOK_LIMIT_SECONDS", "8");
        cluster.on(leader, "kill", "-HUP", Long.toString(agent));
        cluster.awaitLog(leader, "SIGHUP: HOOK_LIMIT_SECONDS = 8");
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
        assertThat(cluster.lab().leader().map(AgentStatus::node)).isEqualTo(Optional.of(leader));
    }
}

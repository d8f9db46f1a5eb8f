package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.watch.Watch;

/** Something of the leader dies, freezes, hangs or is cut off, and never are there two masters. */
@Timeout(400)
class LeaderFaultLabTest extends SharedClusterTests {
    private static final Duration SHORTER_THAN_THE_LEASE = Duration.ofMillis(100);
    private static final long LONG_MILLIS = 3_000;

    @AutoClose
    private Applications applications;

    private long fault;

    @BeforeAll
    void beginToWork() throws Exception {
        applications = new Applications(cluster);
    }

    @BeforeEach
    void awaitProgress() throws Exception {
        applications.awaitProgress();
    }

    /** A fault after which another leads. */
    private interface Fault {
        void happen() throws Exception;
    }

    private void assertTheOtherTakesOver(Path directory, Fault what) throws Exception {
        try (Watch watch = Watch.begin(cluster.lab(), directory.resolve("wire"))) {
            fault = System.nanoTime();
            what.happen();
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            cluster.calm();
            applications.assertOnlyLastMomentLostSince(fault);
            assertThat(watch.servers())
                    .isSubsetOf(leader, standby)
                    .endsWith(standby)
                    .hasSizeLessThanOrEqualTo(2);
            assertThat(watch.together()).as(Cluster.PROMISE_BROKEN).isEmpty();
        }
        assertThat(cluster.leader()).returns(standby, AgentStatus::node);
        assertThat(cluster.leader().node(leader)).get().returns("standby", AgentStatus.Node::role);
    }

    @Test
    void whatThePacketFilterShouldSayIsThereAgainAfterSomebodyFlushedIt() throws Exception {
        assertThat(cluster.on(leader, "nft", "flush", "ruleset").exit()).isZero();

        String table = "mfsha-" + Lab.SHARED_ADDRESS;
        Await.until(
                "the packet filter's table",
                Cluster.LIMIT,
                () -> cluster.on(leader, "nft", "list", "table", "inet", table).exit() == 0);
    }

    @Test
    void aKilledAgentTakesItsMasterWithIt(@TempDir Path directory) throws Exception {
        assertTheOtherTakesOver(directory, () -> cluster.lab().kill(leader, ProcessSelector.AGENT));
    }

    @Test
    void aFrozenAgentsMasterStopsInTimeAndTheThawedAgentBecomesAStandby(@TempDir Path directory) throws Exception {
        assertTheOtherTakesOver(directory, () -> {
            cluster.lab().freeze(leader, ProcessSelector.AGENT);
            TimeUnit.MILLISECONDS.sleep(LONG_MILLIS);
        });
    }

    @Test
    void aFrozenHostThatThawsHasBeenReplacedAndBecomesAStandby(@TempDir Path directory) throws Exception {
        assertTheOtherTakesOver(directory, () -> {
            cluster.lab().freeze(leader, ProcessSelector.ALL);
            cluster.awaitLeaderAbove(epoch);
            cluster.lab().thaw(leader, ProcessSelector.ALL);
        });
    }

    @Test
    void aLeaderCutOffForLongerThanItsLeaseIsReplaced(@TempDir Path directory) throws Exception {
        assertTheOtherTakesOver(directory, () -> {
            cluster.lab().cut(leader);
            cluster.awaitLeaderAbove(epoch);
            cluster.lab().heal(leader);
        });
    }

    @Tag("long")
    @Test
    void aLeaderThatHearsButIsNotHeardIsReplaced(@TempDir Path directory) throws Exception {
        assertTheOtherTakesOver(directory, () -> drop("output"));
    }

    @Tag("long")
    @Test
    void aLeaderThatIsHeardButDoesNotHearIsReplaced(@TempDir Path directory) throws Exception {
        assertTheOtherTakesOver(directory, () -> drop("input"));
    }

    /** Everything the leader's kernel would send or receive is lost, until calm() removes the table. */
    private void drop(String direction) throws IOException, InterruptedException {
        String rules = "add table ip fault; add chain ip fault cut { type filter hook " + direction
                + " priority -500; policy drop; }; add rule ip fault cut "
                + (direction.equals("input") ? "iifname" : "oifname") + " lo accept";
        assertThat(cluster.on(leader, "nft", rules)).returns(0, result -> result.exit());
    }

    /** To put the shared address back at once would serve clients while nothing reaches the standby. */
    @Test
    void aLeaderWhoseHostRestartsItsNetworkAcknowledgesNothingThatIsLost() throws Exception {
        String own = cluster.lab().host(leader).address() + "/24";
        cluster.on(leader, "ip", "address", "flush", "dev", "eth0", "scope", "global");
        long gone = System.nanoTime();

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        assertThat(cluster.on(leader, "ip", "address", "add", own, "dev", "eth0"))
                .returns(0, result -> result.exit());
        cluster.calm();
        applications.assertNothingLostAfter(gone);
    }

    @Test
    void aMasterThatHangsIsNoticedAndReplacedThoughItsHostLives(@TempDir Path directory) throws Exception {
        assertTheOtherTakesOver(directory, () -> cluster.lab().freeze(leader, ProcessSelector.MFSMASTER));
    }

    @Test
    void aStrangerThatAnnouncesTheSharedAddressIsContradictedAtOnce() throws Exception {
        // A reset from that host could discard the grant of a chunk lock, which would then block a writer
        // for two minutes (docs/safety.md, Known gaps).
        String dropTcp = "add table ip fault; add chain ip fault tcp_in { type filter hook input priority -500; };"
                + " add rule ip fault tcp_in ip daddr " + Cluster.SHARED_ADDRESS + " meta l4proto tcp drop";
        assertThat(cluster.on("client2", "nft", dropTcp)).returns(0, result -> result.exit());
        takeSharedAddress("client2");
        try {
            awaitThatClientsBelieveTheLeader();
        } finally {
            cluster.on("client2", "ip", "address", "delete", Cluster.SHARED_ADDRESS + "/24", "dev", "eth0");
            cluster.on("client2", "nft", "delete", "table", "ip", "fault");
        }
        applications.assertNothingLostSince(System.nanoTime());
        assertTheLeaderStayed();
    }

    /** As it happens when agent and guard are killed together. */
    @Tag("long")
    @Test
    void aDeadNodeThatStillHasTheSharedAddressIsContradictedAndNamed() throws Exception {
        cluster.stopAgent(standby);
        takeSharedAddress(standby);

        awaitThatClientsBelieveTheLeader();
        cluster.awaitProblem(leader, standby + " has the shared address", "start its agent");

        cluster.calm(); // Its agent takes the address away when it starts.
        cluster.awaitNoProblem(leader, "has the shared address");
        assertTheLeaderStayed();
    }

    private void takeSharedAddress(String host) throws Exception {
        String shared = Cluster.SHARED_ADDRESS;
        cluster.on(host, "ip", "address", "add", shared + "/24", "dev", "eth0");
        cluster.on(host, "arping", "-q", "-U", "-c", "1", "-w", "1", "-S", shared, "-i", "eth0", shared);
    }

    /** As long as the other one answers when it is asked, nothing else would take its entry away. */
    private void awaitThatClientsBelieveTheLeader() throws Exception {
        String right = Watch.hardwareAddress(cluster.lab(), leader);
        Await.until(
                "client1 to believe the leader",
                Cluster.LIMIT,
                () -> cluster.on("client1", "ip", "neighbour", "show", Cluster.SHARED_ADDRESS)
                        .output()
                        .contains(right));
    }

    @Test
    void aFreezeShorterThanTheLeaseChangesNothing() throws Exception {
        cluster.lab().pause(leader, ProcessSelector.AGENT, SHORTER_THAN_THE_LEASE);

        applications.assertNothingLostSince(System.nanoTime());
        assertTheLeaderStayed();
    }

    @Tag("long")
    @Test
    void restartingTheWitnessChangesNothing() throws Exception {
        cluster.stopAgent("w1");
        cluster.awaitProblem(leader, "w1 is not reachable");
        cluster.calm();

        assertTheLeaderStayed();
    }

    @Tag("long")
    @Test
    void restartingTheStandbyChangesNothing() throws Exception {
        cluster.stopAgent(standby);
        cluster.awaitProblem(leader, standby + " is not reachable");
        cluster.calm();

        assertTheLeaderStayed();
    }

    private void assertTheLeaderStayed() throws Exception {
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
    }
}

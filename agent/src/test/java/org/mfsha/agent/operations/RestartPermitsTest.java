package org.mfsha.agent.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.PeerStatuses;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.Position;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.ElectionMode;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.Risk;
import org.mfsha.node.status.Role;

/** Tests restart permits on the leader m1 when all hosts are upgraded at the same time. */
final class RestartPermitsTest {
    private static final Position POSITION = new Position(1, 2);
    private static final List<Node> NODES = List.of(
            node("m1", 1, NodeKind.CANDIDATE), node("m2", 2, NodeKind.CANDIDATE), node("w1", 3, NodeKind.WITNESS));
    private static final ClusterConfig CLUSTER =
            new ClusterConfig(NODES.getFirst(), NODES, 9_427, ElectionMode.MAJORITY, 0);

    private final PeerTable peers = new PeerTable();
    private final RestartPermits permits = new RestartPermits(() -> CLUSTER, peers);
    private long leaderSince;
    private long now = RestartPermits.NEW_LEADER_DELAY_NANOS;

    private static Node node(String name, int number, NodeKind kind) {
        return new Node(name, Addresses.parse("10.0.0." + number), kind);
    }

    @BeforeEach
    void makeAllPeersReachable() {
        receiveHeartbeat("m2", 1, Role.STANDBY);
        receiveHeartbeat("w1", 1, Role.WITNESS);
    }

    private void receiveHeartbeat(String node, long incarnation, Role role) {
        peers.accept(new NodeId(node), incarnation, PeerStatuses.of(role, POSITION), true);
    }

    private void assertGranted(String node) throws OperationException {
        assertThat(permits.request(node, List.of(), leaderSince, now)).isEmpty();
    }

    private void assertMustWait(String node, String reason) throws OperationException {
        assertThat(permits.request(node, List.of(), leaderSince, now))
                .get()
                .asString()
                .contains(reason);
    }

    @Test
    void grantsOnePermitAtATimeAndToLeaderLast() throws OperationException {
        assertGranted("w1");
        assertMustWait("m2", "w1 holds the restart permit");
        assertMustWait("m1", "w1 holds the restart permit");

        receiveHeartbeat("w1", 2, Role.WITNESS);
        assertMustWait("m1", "the leader restarts last");
        assertGranted("m2");
        receiveHeartbeat("m2", 2, Role.REBUILDING);
        now += RestartPermits.MAX_RETRY_INTERVAL_NANOS;
        assertMustWait("m1", "m2 holds the restart permit");

        receiveHeartbeat("m2", 2, Role.STANDBY);
        assertGranted("m1");
        assertMustWait("w1", "m1 holds the restart permit");
    }

    @Test
    void grantsPermitAgainToCurrentHolder() throws OperationException {
        assertGranted("m2");
        assertGranted("m2");
    }

    @Test
    void permitExpiresIfHolderDoesNotRestartOrBecomeReady() throws OperationException {
        assertGranted("w1");
        now += RestartPermits.UNUSED_TIMEOUT_NANOS;
        assertGranted("m2");

        receiveHeartbeat("m2", 2, Role.REBUILDING);
        now += RestartPermits.UNUSED_TIMEOUT_NANOS;
        assertMustWait("w1", "m2 holds the restart permit");
        now += RestartPermits.RESTART_TIMEOUT_NANOS;
        assertGranted("w1");
    }

    @Test
    void permitOutlastsASwitchoverAndTheWaitForTheHostsChunkserver() throws OperationException {
        assertGranted("m2");

        now += TimeUnit.SECONDS.toNanos(15 + 30);

        assertMustWait("w1", "m2 holds the restart permit");
    }

    @Test
    void newLeaderDelaysFirstPermit() throws OperationException {
        assertGranted("w1");
        leaderSince = ++now;
        assertMustWait("m2", "has just become the leader");
        now += RestartPermits.NEW_LEADER_DELAY_NANOS;
        assertGranted("m2");
    }

    @Test
    void refusesPermitBecauseOfOutageOnlyWhenItIsTheNodesTurn() throws OperationException {
        List<Risk> outages = List.of(new Risk(Risk.Kind.QUORUM, true, "the quorum would be lost"));
        assertThatThrownBy(() -> permits.request("w1", outages, leaderSince, now))
                .isInstanceOf(OperationException.class)
                .hasMessageContaining("the quorum would be lost");

        assertGranted("m2");
        assertThat(permits.request("w1", outages, leaderSince, now))
                .get()
                .asString()
                .contains("m2 holds");
    }

    @Test
    void restartIsPendingFromFirstRequestUntilNodeIsReadyAgain() throws OperationException {
        leaderSince = now;
        assertThat(permits.isRestartPending(now)).isFalse();
        assertMustWait("m2", "has just become the leader");
        assertThat(permits.isRestartPending(now)).isTrue();

        now += RestartPermits.NEW_LEADER_DELAY_NANOS;
        assertGranted("m2");
        now += RestartPermits.MAX_RETRY_INTERVAL_NANOS;
        assertThat(permits.isRestartPending(now)).isTrue();

        receiveHeartbeat("m2", 2, Role.STANDBY);
        assertThat(permits.isRestartPending(now)).isFalse();
    }
}

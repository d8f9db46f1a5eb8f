package org.mfsha.agent.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.PeerBoard;
import org.mfsha.agent.cluster.PeerStatuses;
import org.mfsha.agent.cluster.Role;
import org.mfsha.agent.config.Addresses;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.ElectionMode;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.NodeKind;
import org.mfsha.agent.control.VerbException;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;

/** Hosts that are upgraded all at once, as their leader m1 sees them. */
final class LeavesTest {
    private static final Position AT = new Position(1, 2);
    private static final List<Node> NODES = List.of(
            node("m1", 1, NodeKind.CANDIDATE), node("m2", 2, NodeKind.CANDIDATE), node("w1", 3, NodeKind.WITNESS));
    private static final ClusterConfig CLUSTER =
            new ClusterConfig(NODES.getFirst(), NODES, 9_427, ElectionMode.MAJORITY, 0);

    private final PeerBoard peers = new PeerBoard();
    private final Leaves leaves = new Leaves(() -> CLUSTER, peers);
    private long ledSince;
    private long now = Leaves.LOOK_NANOS;

    private static Node node(String name, int number, NodeKind kind) {
        return new Node(name, Addresses.parse("10.0.0." + number), kind);
    }

    @BeforeEach
    void everybodyIsHere() {
        hear("m2", 1, Role.STANDBY);
        hear("w1", 1, Role.WITNESS);
    }

    private void hear(String node, long session, Role role) {
        peers.accept(new NodeId(node), session, PeerStatuses.of(role, AT), true);
    }

    private void may(String node) throws VerbException {
        assertThat(leaves.ask(node, ledSince, now)).isEmpty();
    }

    private void waits(String node, String why) throws VerbException {
        assertThat(leaves.ask(node, ledSince, now)).get().asString().contains(why);
    }

    @Test
    void oneGoesAtATimeAndTheLeaderLast() throws VerbException {
        may("w1");
        waits("m2", "w1 may be away");
        waits("m1", "w1 may be away");

        hear("w1", 2, Role.WITNESS);
        waits("m1", "the leader goes last");
        may("m2");
        hear("m2", 2, Role.REBUILDING);
        now += Leaves.ASKING_NANOS;
        waits("m1", "m2 may be away");

        hear("m2", 2, Role.STANDBY);
        may("m1");
        waits("w1", "m1 may be away");
    }

    @Test
    void whoeverAsksAgainStillMay() throws VerbException {
        may("m2");
        may("m2");
    }

    @Test
    void whoeverDoesNotGoOrDoesNotComeBackKeepsTheOthersForATimeOnly() throws VerbException {
        may("w1");
        now += Leaves.UNUSED_NANOS;
        may("m2");

        hear("m2", 2, Role.REBUILDING);
        now += Leaves.UNUSED_NANOS;
        waits("w1", "m2 may be away");
        now += Leaves.LIMIT_NANOS;
        may("w1");
    }

    @Test
    void aNewLeaderLooksWhoIsHereFirst() throws VerbException {
        may("w1");
        ledSince = ++now;
        waits("m2", "has just begun to lead");
        now += Leaves.LOOK_NANOS;
        may("m2");
    }

    @Test
    void aVoteThatTheLeaderNeedsIsNotWaitedFor() {
        var alone = new Leaves(() -> CLUSTER, new PeerBoard());
        assertThatThrownBy(() -> alone.ask("w1", ledSince, now))
                .isInstanceOf(VerbException.class)
                .hasMessageContaining("only m1 of 3 nodes are here, and 2 are needed");
    }
}

package org.mfsha.core.simulation;

import java.util.List;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/**
 * Models the operator's procedure for a host that has lost its disk. The node's name is never used again. Once the
 * cluster has a leader without that node, the operator replaces the name with a new one in the configuration of every
 * node, and restarts every agent.
 *
 * <p>The procedure waits for a leader, and for the expiry of any lease that depends on the lost node's last grant. It
 * also waits for the end of a pause, because a paused voter refuses to start with a different membership (see the
 * agent's {@code Admission}). The leader's epoch has then been promised by a quorum of the old members that does not
 * include the lost node. Every quorum of the new members intersects that quorum, so no epoch is assigned twice.
 */
final class NodeReplacement {
    /** Maximum duration of a replacement, excluding the wait for a leader. */
    static final long MAX_DURATION = 6_000 * SeededRandom.MILLI;

    private static final long POLL_INTERVAL = 100 * SeededRandom.MILLI;

    private final Simulation world;
    private final SimNode lost;
    private boolean done;

    NodeReplacement(Simulation world, SimNode lost) {
        this.world = world;
        this.lost = lost;
    }

    void start() {
        long lastLease = 2 * world.settings().timing().leaseNanos()
                + world.settings().timing().marginNanos();
        world.time().schedule(lastLease, this::awaitLeader);
    }

    private void awaitLeader() {
        if (world.leader().isPresent() && world.nodes().stream().noneMatch(NodeReplacement::isPaused)) {
            replace();
        } else {
            world.time().schedule(POLL_INTERVAL, this::awaitLeader);
        }
    }

    private static boolean isPaused(SimNode node) {
        return node.voterState().pause().durationNanos() > 0;
    }

    boolean isDone() {
        return done;
    }

    private void replace() {
        Membership before = lost.members();
        var name = new NodeId(lost.id().name() + "n");
        world.trace().log(lost.id(), "is replaced by " + name);
        List<SimNode> others = world.nodes();
        others.forEach(node -> node.configure(replacedMembership(before, node.id(), name)));
        SimNode newNode = world.addNode(replacedMembership(before, name, name));
        world.faultHistory().recordFault(name);
        world.time().schedule(world.random().millis(0, 2000), () -> startUnlessUp(newNode));
        others.forEach(node -> world.time()
                .schedule(
                        world.random().millis(0, 2000),
                        () -> world.faultInjector().crashAndRestart(node)));
        awaitRestarts(newNode);
    }

    /** Starts the node, unless it is already running or has since lost its own disk and must never start again. */
    private void startUnlessUp(SimNode node) {
        if (!node.isUp() && world.nodes().contains(node)) {
            node.start();
        }
    }

    private Membership replacedMembership(Membership before, NodeId self, NodeId newNode) {
        return new Membership(
                self, replaceName(before.candidates(), newNode), replaceName(before.witnesses(), newNode));
    }

    private List<NodeId> replaceName(List<NodeId> names, NodeId newNode) {
        return names.stream()
                .map(name -> name.equals(lost.id()) ? newNode : name)
                .toList();
    }

    private void awaitRestarts(SimNode newNode) {
        boolean allReconfigured = world.nodes().stream()
                .allMatch(node -> node.isUp() && node.members().voters().contains(newNode.id()));
        if (allReconfigured) {
            done = true;
            world.stats().count(ClusterEvent.REPLACEMENT);
        } else {
            world.time().schedule(POLL_INTERVAL, () -> awaitRestarts(newNode));
        }
    }
}

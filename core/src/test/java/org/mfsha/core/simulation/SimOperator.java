package org.mfsha.core.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LogComparison.Verdict.Ineligible;
import org.mfsha.core.election.PauseView;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Event.FailoverRequested;
import org.mfsha.core.protocol.Event.PauseRequested;
import org.mfsha.core.protocol.Event.ResumeRequested;
import org.mfsha.core.protocol.Event.SwitchoverRequested;
import org.mfsha.core.simulation.SimSettings.Fault;

/**
 * Simulates an operator who issues valid and invalid commands at random times and replaces nodes that have lost their
 * disk.
 */
final class SimOperator {
    /** Maximum duration of a requested pause. */
    static final int MAX_PAUSE_MILLIS = 6_000;

    private static final long POLL_INTERVAL = 50 * SeededRandom.MILLI;

    private final Simulation world;
    private final SeededRandom random;
    private Optional<NodeReplacement> replacement = Optional.empty();
    private final MembershipChanger membershipChanger;
    private boolean everPaused;

    SimOperator(Simulation world) {
        this.world = world;
        this.random = world.random();
        this.membershipChanger = new MembershipChanger(world);
    }

    boolean isReplacing() {
        return replacement.filter(current -> !current.isDone()).isPresent();
    }

    /** Requests a switchover from the leader. Returns false if there is no leader. */
    boolean switchover() {
        Optional<SimNode> leader = world.listeningNode();
        leader.ifPresent(node -> node.deliver(new SwitchoverRequested(
                random.chance(0.5)
                        ? Optional.empty()
                        : Optional.of(random.oneOf(world.nodes()).id()))));
        return leader.isPresent();
    }

    /** Requests a pause of random duration from the leader. Returns false if there is no leader. */
    boolean pause() {
        Optional<SimNode> leader = world.listeningNode();
        long nanos = random.chance(0.5) ? random.millis(50, 1_500) : random.millis(1_000, MAX_PAUSE_MILLIS);
        leader.ifPresent(node -> submit(node, new PauseRequested(nanos, "simulated pause")));
        return leader.isPresent();
    }

    /** Sends a resume request, usually to the paused leader and otherwise to a random node. */
    boolean resume() {
        SimNode randomNode = random.oneOf(world.nodes());
        SimNode recipient = random.chance(0.2) ? randomNode : pausedLeader().orElse(randomNode);
        submit(recipient, new ResumeRequested());
        return recipient.isUp();
    }

    private Optional<SimNode> pausedLeader() {
        return world.nodes().stream()
                .flatMap(node -> node.view().flatMap(view -> view.pause()).stream())
                .map(PauseView::leader)
                .map(world::node)
                .findFirst();
    }

    /**
     * Polls, up to the given number of times, for a node that is ineligible because of its data, and forces a failover
     * on that node.
     */
    void pollForIneligibleNode(int polls) {
        if (polls > 0 && world.isInFaultPhase()) {
            if (forceFailover()) {
                world.stats().count(Fault.FORCED_FAILOVER);
            } else {
                world.time().schedule(POLL_INTERVAL, () -> pollForIneligibleNode(polls - 1));
            }
        }
    }

    /**
     * Forces a failover on a node that is ineligible because it lacks unreachable entries. Returns false if there is no
     * such node.
     */
    boolean forceFailover() {
        Optional<SimNode> ineligible = world.nodes().stream()
                .filter(node -> node.view()
                        .flatMap(view -> view.ineligible())
                        .filter(Ineligible::canBeForced)
                        .isPresent())
                .findFirst();
        ineligible.ifPresent(node -> submit(
                node,
                new FailoverRequested(
                        node.view().orElseThrow().ineligible().orElseThrow().reason())));
        return ineligible.isPresent();
    }

    private void submit(SimNode node, Event command) {
        if (command instanceof PauseRequested && isReplacing()) {
            return; // A paused node would refuse to start with a different membership.
        }
        everPaused |= command instanceof PauseRequested;
        world.trace().log(node.id(), "receives the command " + command);
        node.deliver(command);
    }

    /** Returns whether a pause was requested at any time in this run. */
    boolean everPaused() {
        return everPaused;
    }

    /** Requests that one node be added to or removed from the cluster. */
    boolean changeMembers() {
        return membershipChanger.requestChange();
    }

    /**
     * Sends a random node a command that is probably invalid: a very long or short pause, or a switchover to a witness,
     * to the node itself, to a node that is down, or to an unknown node.
     */
    boolean sendInvalidCommand() {
        SimNode recipient = random.oneOf(world.nodes());
        if (world.isEnabled(Fault.OPERATOR_PAUSE) && random.chance(0.5)) {
            long tooLong = 2 * org.mfsha.core.protocol.Pause.MAX_NANOS;
            submit(
                    recipient,
                    new PauseRequested(random.chance(0.5) ? tooLong : random.millis(1, 500), "unusual pause"));
            return recipient.isUp();
        }
        List<NodeId> targets =
                new ArrayList<>(world.allNodes().stream().map(SimNode::id).toList());
        targets.add(new NodeId("unknown"));
        targets.add(recipient.id());
        recipient.deliver(new SwitchoverRequested(Optional.of(random.oneOf(targets))));
        return recipient.isUp();
    }

    /**
     * Wipes the disk of a host and replaces its node under a new name. Under the corresponding mutation, the node
     * instead restarts under its old name without its voter state.
     */
    boolean loseDisk(SimNode node) {
        if (world.mutation().wipedNodeKeepsName()) {
            world.faultInjector().crashHost(node);
            node.wipeVoterState();
            world.faultInjector().restart(node, random.millis(1, 30));
            return true;
        }
        if (!world.election().canLoseDataOf(node)) {
            return false;
        }
        world.faultInjector().crashHost(node);
        node.wipe();
        world.retire(node);
        replacement = Optional.of(new NodeReplacement(world, node));
        replacement.get().start();
        return true;
    }
}

package org.mfsha.core.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.core.MemberSet;
import org.mfsha.core.MemberSet.Member;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.protocol.Event.MembershipChangeRequested;

/**
 * Simulates an operator who adds and removes nodes at random times while the cluster runs. A removed node keeps running
 * and may be added again with all its state.
 */
final class MembershipChanger {
    private static final int MIN_VOTERS = 2;
    private static final int MAX_VOTERS = 6;

    private final Simulation world;
    private final SeededRandom random;
    private int nextNodeNumber;

    MembershipChanger(Simulation world) {
        this.world = world;
        this.random = world.random();
    }

    /** Requests the addition or removal of one node from the leader. Returns false if there is no leader. */
    boolean requestChange() {
        Optional<SimNode> leader = world.listeningNode();
        leader.ifPresent(node -> {
            Membership current = node.voterState().memberSet().toMembership(node.members());
            int size = current.voters().size();
            boolean add = size <= MIN_VOTERS || (size < MAX_VOTERS && random.chance(0.5));
            boolean both = random.chance(0.1); // A request that contains two changes is rejected.
            MemberSet first = add || both ? withNodeAdded(current) : withNodeRemoved(current);
            MemberSet other = both ? withNodeRemoved(first.toMembership(current)) : first;
            boolean agreed = !node.voterState().memberSet().equals(MemberSet.CONFIGURED);
            MemberSet requested = agreed || random.chance(0.1) ? other : toMemberSet(current, Stream.of());
            world.trace()
                    .log(
                            node.id(),
                            "receives a request to change the membership to "
                                    + requested.toMembership(current).voters());
            node.deliver(new MembershipChangeRequested(requested, random.chance(0.05)));
            if (world.isInFaultPhase()
                    && random.chance(0.5)) { // Partition when only some nodes have the new membership.
                world.time().schedule(random.millis(0, 25), () -> {
                    if (world.isInFaultPhase()) {
                        world.faultInjector().partition();
                    }
                });
            }
        });
        return leader.isPresent();
    }

    private MemberSet withNodeAdded(Membership current) {
        List<SimNode> nonMembers = world.nodes().stream()
                .filter(node -> !current.contains(node.id()))
                .toList();
        boolean reuseNode = !nonMembers.isEmpty() && random.chance(0.7);
        SimNode node = reuseNode ? random.oneOf(nonMembers) : createNode(current);
        return toMemberSet(current, Stream.of(member(node)));
    }

    /** Creates a node that is configured with the membership it will belong to, as {@code mfsha join} does. */
    private SimNode createNode(Membership current) {
        boolean candidate = random.chance(0.6);
        String kind = candidate ? "c1" : "w1";
        var id = new NodeId(kind + nextNodeNumber++);
        SimNode node = world.addNode(new Membership(
                id,
                candidate ? with(current.candidates(), id) : current.candidates(),
                candidate ? current.witnesses() : with(current.witnesses(), id)));
        world.time().schedule(random.chance(0.8) ? 0 : random.millis(1, 2000), () -> {
            if (!node.isUp()) {
                node.start();
            }
        });
        return node;
    }

    private static List<NodeId> with(List<NodeId> nodes, NodeId node) {
        var more = new ArrayList<>(nodes);
        more.add(node);
        return more;
    }

    /**
     * Returns the membership without one random node. The removal counts as a fault on that node, because entries that
     * only it holds are lost.
     */
    private MemberSet withNodeRemoved(Membership current) {
        List<NodeId> removable = current.candidates().size() > 1 ? current.voters() : current.witnesses();
        SimNode removed = world.node(random.oneOf(removable));
        world.faultHistory().recordFault(removed.id());
        return new MemberSet(toMemberSet(current, Stream.of()).members().stream()
                .filter(member -> !member.id().equals(removed.id()))
                .toList());
    }

    private MemberSet toMemberSet(Membership current, Stream<Member> more) {
        return new MemberSet(
                Stream.concat(current.voters().stream().map(world::node).map(MembershipChanger::member), more)
                        .toList());
    }

    private static Member member(SimNode node) {
        return new Member(node.id(), node.isCandidate() ? NodeKind.CANDIDATE : NodeKind.WITNESS, "");
    }
}

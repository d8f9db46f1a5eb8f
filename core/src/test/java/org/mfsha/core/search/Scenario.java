package org.mfsha.core.search;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.mfsha.core.MemberSet;
import org.mfsha.core.MemberSet.Member;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.Timing;
import org.mfsha.core.election.Flaw;
import org.mfsha.core.election.NormalizedState.NodeSettings;

/**
 * The parameters of a search: the nodes a, b and c, the faults that may occur, and the bounds. Nodes a and b are always
 * candidates.
 *
 * @param candidates 2 if node c is a witness, 3 if it is a candidate
 * @param budgets how often each fault may occur; a fault without a budget never occurs, except for message loss, which
 *     is then unlimited
 * @param maxEpoch the highest epoch that a node may campaign for
 * @param timing the timeouts, in multiples of {@link Flaw#ONE_UNIT}
 * @param anyOrder whether the messages of one time unit may arrive in any order and between any two events; otherwise
 *     each node's turn, including all replies, completes before the next turn starts, unless a message is delayed
 * @param fromFirstStart whether the search starts with three new nodes; otherwise it starts with a as the leader of
 *     epoch 1
 */
record Scenario(
        int candidates,
        Map<Fault, Integer> budgets,
        int maxEpoch,
        Timing timing,
        boolean anyOrder,
        boolean fromFirstStart,
        Flaw flaw) {
    static final int NODES = 3;

    /** The duration of a pause, in nanoseconds. Longer than a lease. */
    static final long PAUSE_NANOS = 5 * Flaw.ONE_UNIT;

    /**
     * A lease of three renewal intervals. The detection timeout is shorter, so that a campaigning node has to wait for
     * the previous lease to expire.
     */
    static final Timing SMALL = units(3, 1, 2, 1, 0, 1, 2, 5, 4);

    private static final List<NodeId> NAMES = List.of(new NodeId("a"), new NodeId("b"), new NodeId("c"));

    Scenario {
        budgets = Map.copyOf(budgets);
    }

    static Scenario withLeaderA() {
        return new Scenario(2, Map.of(), 3, SMALL, false, false, Flaw.NONE);
    }

    static Scenario ofThreeCandidates() {
        return new Scenario(3, Map.of(), 3, SMALL, false, false, Flaw.NONE);
    }

    static Scenario firstStart() {
        return new Scenario(2, Map.of(), 2, SMALL, false, true, Flaw.NONE);
    }

    private static Timing units(
            long lease,
            long renew,
            long detection,
            long margin,
            long stagger,
            long retry,
            long electionTimeout,
            long catchUp,
            long switchover) {
        long unit = Flaw.ONE_UNIT;
        return new Timing(
                lease * unit,
                renew * unit,
                detection * unit,
                margin * unit,
                stagger * unit,
                retry * unit,
                electionTimeout * unit,
                electionTimeout * unit, // No backoff: the search bounds the number of timeouts, not their length.
                catchUp * unit,
                switchover * unit);
    }

    Scenario with(Fault fault, int times) {
        Map<Fault, Integer> updated = new EnumMap<>(Fault.class);
        updated.putAll(budgets);
        updated.put(fault, times);
        return new Scenario(candidates, updated, maxEpoch, timing, anyOrder, fromFirstStart, flaw);
    }

    Scenario upToEpoch(int highest) {
        return new Scenario(candidates, budgets, highest, timing, anyOrder, fromFirstStart, flaw);
    }

    Scenario inAnyOrder() {
        return new Scenario(candidates, budgets, maxEpoch, timing, true, fromFirstStart, flaw);
    }

    Scenario with(Flaw other) {
        return new Scenario(candidates, budgets, maxEpoch, timing, anyOrder, fromFirstStart, other);
    }

    boolean isCandidate(int node) {
        return node < candidates;
    }

    boolean isSynchronous() {
        return budgets.containsKey(Fault.SYNC_STANDBY);
    }

    int budget(Fault fault) {
        return budgets.getOrDefault(fault, 0);
    }

    NodeSettings nodeSettings(int node) {
        var members = new Membership(NAMES.get(node), NAMES.subList(0, candidates), NAMES.subList(candidates, NODES));
        return new NodeSettings(
                members, timing, budget(Fault.SWITCHOVER) > 0 || isSynchronous(), isSynchronous(), flaw);
    }

    /** Returns the membership with all three nodes. */
    MemberSet memberSet() {
        return new MemberSet(NAMES.stream().map(this::member).toList());
    }

    /** Returns the membership with the given node removed if it is a member, and added otherwise. */
    MemberSet toggleMember(MemberSet memberSet, int node) {
        return new MemberSet(NAMES.stream()
                .map(this::member)
                .filter(member ->
                        memberSet.members().contains(member) != member.id().equals(name(node)))
                .toList());
    }

    private Member member(NodeId name) {
        return new Member(name, isCandidate(node(name)) ? NodeKind.CANDIDATE : NodeKind.WITNESS, "");
    }

    static int node(NodeId name) {
        return NAMES.indexOf(name);
    }

    static NodeId name(int node) {
        return NAMES.get(node);
    }
}

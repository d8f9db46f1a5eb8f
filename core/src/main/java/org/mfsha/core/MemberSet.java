package org.mfsha.core;

import java.util.HashSet;
import java.util.List;

/**
 * The membership of the cluster in one epoch. Voters accept it together with the epoch, so each epoch has exactly one
 * membership, and a node that knows the latest epoch also knows the voters. Immutable.
 *
 * @param members the nodes, with the preferred candidate first; empty if the membership has never been changed at run
 *     time, in which case each node uses its configuration
 */
public record MemberSet(List<Member> members) {
    /** The member set that stands for the configured membership. */
    public static final MemberSet CONFIGURED = new MemberSet(List.of());

    /**
     * One member of the cluster.
     * @param address the node's addresses at the time of this change, for nodes that do not know them yet; the core
     *     does not interpret it
     * @param firstIncarnation agents ignore lower incarnations, which belong to an earlier node of this name; the core
     *     does not interpret it
     */
    public record Member(NodeId id, NodeKind kind, String address, long firstIncarnation) {
        /** Creates a member that has had no predecessor. */
        public Member(NodeId id, NodeKind kind, String address) {
            this(id, kind, address, 0);
        }
    }

    public MemberSet {
        members = List.copyOf(members);
        if (!members.isEmpty()) {
            viewOf(members.getFirst().id(), members); // Validates the list.
        }
    }

    private static Membership viewOf(NodeId self, List<Member> members) {
        return new Membership(
                self, ids(members, NodeKind.CANDIDATE), ids(members, NodeKind.WITNESS), ids(members, NodeKind.REMOTE));
    }

    private static List<NodeId> ids(List<Member> members, NodeKind kind) {
        return members.stream()
                .filter(member -> member.kind() == kind)
                .map(Member::id)
                .toList();
    }

    /**
     * Returns this member set as the {@link Membership} of the node that has the given configuration, or that
     * configuration itself if this set is {@link #CONFIGURED}.
     */
    public Membership toMembership(Membership configured) {
        return members.isEmpty() ? configured : viewOf(configured.self(), members);
    }

    /** Returns whether every quorum of one membership shares a voter with every quorum of the other. */
    public static boolean quorumsOverlap(Membership first, Membership second) {
        var all = new HashSet<>(first.voters());
        all.addAll(second.voters());
        return first.quorum() + second.quorum() > all.size();
    }

    /** Returns a node's {@link Member#firstIncarnation}, or 0 if it is not listed. */
    public long firstIncarnationOf(NodeId node) {
        return members.stream()
                .filter(member -> member.id().equals(node))
                .mapToLong(Member::firstIncarnation)
                .sum();
    }
}

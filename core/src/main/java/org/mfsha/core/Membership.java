package org.mfsha.core;

import java.util.List;
import java.util.stream.Stream;

/**
 * The members of the cluster, from the point of view of one node. Immutable.
 *
 * @param self this node; one of the members, unless it was removed from the cluster
 * @param candidates nodes that may become the leader, in order of preference
 * @param witnesses nodes that only vote
 * @param remotes the remote standbys, which only replicate
 */
public record Membership(NodeId self, List<NodeId> candidates, List<NodeId> witnesses, List<NodeId> remotes) {
    /** Creates a membership without remote standbys. */
    public Membership(NodeId self, List<NodeId> candidates, List<NodeId> witnesses) {
        this(self, candidates, witnesses, List.of());
    }

    public Membership {
        candidates = List.copyOf(candidates);
        witnesses = List.copyOf(witnesses);
        remotes = List.copyOf(remotes);
        List<NodeId> all =
                Stream.of(candidates, witnesses, remotes).flatMap(List::stream).toList();
        if (candidates.isEmpty()) {
            throw new IllegalArgumentException("a cluster needs at least one candidate");
        }
        if (all.stream().distinct().count() != all.size()) {
            throw new IllegalArgumentException("a node is listed more than once: " + all);
        }
    }

    /** Returns all voters. Candidates and witnesses vote; remote standbys do not. */
    public List<NodeId> voters() {
        return Stream.concat(candidates.stream(), witnesses.stream()).toList();
    }

    /** Returns all voters except this node. */
    public List<NodeId> peers() {
        return Stream.concat(candidates.stream(), witnesses.stream())
                .filter(node -> !node.equals(self))
                .toList();
    }

    /** Returns all nodes that follow this node when it is the leader: the other voters and the remote standbys. */
    public List<NodeId> followers() {
        return Stream.concat(peers().stream(), remotes.stream().filter(node -> !node.equals(self)))
                .toList();
    }

    /** Returns whether the given node is a voter or a remote standby. */
    public boolean isMember(NodeId node) {
        return contains(node) || remotes.contains(node);
    }

    /** Returns whether the given node is a voter. */
    public boolean contains(NodeId node) {
        return candidates.contains(node) || witnesses.contains(node);
    }

    /** Returns whether the given node is a voter other than this node. */
    public boolean isPeer(NodeId node) {
        return !node.equals(self) && contains(node);
    }

    /** Returns the quorum size: the smallest number of voters such that any two groups of that size share a voter. */
    public int quorum() {
        return (candidates.size() + witnesses.size()) / 2 + 1;
    }

    /** Returns whether this node is a candidate, that is, may become the leader. */
    public boolean isCandidate() {
        return candidates.contains(self);
    }

    /** Returns this node's rank: 0 for the preferred candidate, 1 for the next, and so on; -1 for any other node. */
    public int rank() {
        return candidates.indexOf(self);
    }
}

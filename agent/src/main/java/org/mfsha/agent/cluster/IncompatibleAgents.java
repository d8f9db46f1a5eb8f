package org.mfsha.agent.cluster;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.mfsha.core.NodeId;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Remembers the nodes whose last message had another version of the protocol between agents. Such a node and this one
 * neither vote for each other nor replicate. Thread-safe.
 *
 * <p>A node is not forgotten when it stops. It may have been the leader, and stop only to be upgraded.
 */
public final class IncompatibleAgents {
    private final Set<NodeId> nodes = ConcurrentHashMap.newKeySet();

    /** Records a message of another version, and returns whether it is the node's first. */
    boolean add(NodeId node) {
        return nodes.add(node);
    }

    /** Records a message of this version. */
    void remove(NodeId node) {
        nodes.remove(node);
    }

    private List<String> among(List<Node> members) {
        return members.stream()
                .map(Node::name)
                .filter(name -> nodes.contains(new NodeId(name)))
                .toList();
    }

    /** Returns a problem for each such member. */
    public List<Problem> problems(ClusterConfig cluster) {
        return among(cluster.nodes()).stream()
                .map(name -> new Problem(
                        ProblemId.RELEASE_INCOMPATIBLE,
                        name,
                        name + " runs a release of mfsha that cannot form a cluster with this one",
                        "the two nodes neither vote for each other nor replicate",
                        "stop all agents, and install the same release on all nodes"))
                .toList();
    }

    /**
     * Returns why this node must not become the leader without a quorum, which it could with external election or by
     * force; empty if no candidate is incompatible. A quorum needs no such rule, because each voter takes part in only
     * one side's elections.
     */
    public Optional<String> dangerWithoutQuorum(ClusterConfig cluster) {
        return among(cluster.candidates()).stream()
                .findFirst()
                .map(name -> name + " last ran an incompatible release of mfsha, and may be serving or have newer"
                        + " metadata; upgrade and start its agent, or restart this agent if " + name
                        + " is permanently lost");
    }
}

package org.mfsha.node.config;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.mfsha.core.NodeKind;

/**
 * The configured membership and election mode of the cluster, and the identity of this node. Immutable.
 *
 * @param self this node
 * @param nodes all nodes including this one: the candidates in order of priority, then the witnesses, then the remote
 *     standbys
 * @param agentPort the UDP and TCP port of every agent, 1 to 65535
 * @param election how the leader is elected
 * @param settleMillis with external election, how long a promotion waits for the failover managers to agree on which
 *     host holds the virtual IP, 0 to 60000
 */
public record ClusterConfig(Node self, List<Node> nodes, int agentPort, ElectionMode election, long settleMillis) {
    public ClusterConfig {
        nodes = List.copyOf(nodes);
    }

    /** Returns whether an external failover manager elects the leader and manages the virtual IP. */
    public boolean isExternal() {
        return election == ElectionMode.EXTERNAL;
    }

    /** Returns the nodes that can run mfsmaster, in order of priority. */
    public List<Node> candidates() {
        return nodes(NodeKind.CANDIDATE);
    }

    /** Returns the nodes of one kind. */
    public List<Node> nodes(NodeKind kind) {
        return nodes.stream().filter(node -> node.kind() == kind).toList();
    }

    /** Returns the candidates and the witnesses. */
    public List<Node> voters() {
        return nodes.stream().filter(node -> node.kind().votes()).toList();
    }

    /** Returns whether the named node is a candidate or a witness. */
    public boolean isVoter(String name) {
        return node(name).filter(node -> node.kind().votes()).isPresent();
    }

    /** Returns all nodes except this one. */
    public List<Node> peers() {
        return nodes.stream().filter(node -> !node.equals(self)).toList();
    }

    /** Returns whether any node of the cluster has the given address. */
    public boolean hasNodeAt(InetAddress address) {
        return nodes.stream().anyMatch(node -> node.hasAddress(address));
    }

    /** Returns the socket addresses on which the given node's agent listens. */
    public List<InetSocketAddress> agentAddresses(Node node) {
        return node.addresses().withPort(agentPort);
    }

    public Optional<Node> node(String name) {
        return nodes.stream().filter(node -> node.name().equals(name)).findFirst();
    }

    /** Returns the number of nodes in a quorum, which is more than half of the voters. */
    public int quorumSize() {
        return voters().size() / 2 + 1;
    }
}

package org.mfsha.agent.cluster;

import java.util.List;
import org.mfsha.agent.network.messages.PeerMessage;
import org.mfsha.core.NodeId;
import org.mfsha.node.config.Node;

/** Connects the record of deletions to the membership, the core's view and the network. Thread-safe. */
public record DeletionEnvironment(Members members, CurrentView view, Network network)
        implements DeletionProtocol.Environment {
    @Override
    public List<String> peers() {
        return members.cluster().peers().stream().map(Node::name).toList();
    }

    @Override
    public boolean isVoter(String node) {
        return members.cluster().isVoter(node);
    }

    @Override
    public int othersInQuorum() {
        return members.cluster().quorumSize() - 1;
    }

    @Override
    public boolean isExternal() {
        return members.cluster().isExternal();
    }

    @Override
    public boolean hasLease(long now) {
        return view.get().leaseUntil().filter(until -> now < until).isPresent();
    }

    @Override
    public void send(String node, PeerMessage.Deletions message) {
        network.send(new NodeId(node), message);
    }
}

package org.mfsha.agent.runtime;

import java.util.List;
import java.util.Optional;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.copies.Candidates;
import org.mfsha.core.NodeId;

/** Derives the {@link Candidates} from the membership, the heartbeats and the core's view. Thread-safe. */
record CurrentCandidates(Members members, PeerTable heartbeats, CurrentView view) implements Candidates {
    @Override
    public List<NodeId> peers() {
        return members.cluster().peers().stream()
                .filter(peer -> peer.kind().hasReplica())
                .map(peer -> new NodeId(peer.name()))
                .toList();
    }

    @Override
    public boolean isReachable(NodeId peer) {
        return heartbeats.isReachable(peer);
    }

    @Override
    public boolean isLeader() {
        return view.get().leading().isPresent();
    }

    @Override
    public Optional<NodeId> leader() {
        return view.get().leader();
    }
}

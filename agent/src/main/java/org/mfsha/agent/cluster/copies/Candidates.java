package org.mfsha.agent.cluster.copies;

import java.util.List;
import java.util.Optional;
import org.mfsha.core.NodeId;

/** The nodes that have a replica, as one of them sees them now. Thread-safe, and never blocks. */
public interface Candidates {
    /** Returns the other nodes. */
    List<NodeId> peers();

    /** Returns whether a heartbeat of a peer has arrived recently. */
    boolean isReachable(NodeId peer);

    /** Returns whether this node is the leader. */
    boolean isLeader();

    /** Returns the leader, which can be this node. */
    Optional<NodeId> leader();
}

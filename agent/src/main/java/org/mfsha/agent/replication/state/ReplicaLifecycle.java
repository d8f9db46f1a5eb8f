package org.mfsha.agent.replication.state;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.role.Rollback;
import org.mfsha.agent.storage.ColdStartMarker;
import org.mfsha.core.history.Position;

/**
 * The state that the standby and leader roles share: this node's metadata and the leader that it follows. Written only
 * on the {@link ReplicaThread}; any thread may read it.
 */
public final class ReplicaLifecycle {
    public volatile ReplicaState state = new ReplicaState.NoData();

    /** The reason why this node has no hot standby. Meaningful only while it has none. */
    public volatile String notReadyReason = "starting";

    /** Why the replica that the agent found at startup cannot be used, if that is the case. */
    public volatile Optional<String> scanFailure = Optional.empty();

    /**
     * The leader that the core last instructed this node to follow. Kept when that leader becomes unreachable, and
     * cleared when this node takes over.
     */
    public volatile Optional<FollowedLeader> followedLeader = Optional.empty();

    /** Present from the moment at which a {@link Rollback} stops mfsmaster until the metadata is restored. */
    public volatile Optional<PendingRollback> rollback = Optional.empty();

    /**
     * @param version the version that the restored metadata will have
     * @param stopped completed when this node has stopped serving
     */
    public record PendingRollback(long version, CompletableFuture<DiskData> stopped) {}

    public final ColdStartMarker coldStart;

    private final PeerTable peers;

    public ReplicaLifecycle(PeerTable peers, ColdStartMarker coldStart) {
        this.coldStart = coldStart;
        this.peers = peers;
    }

    /** Returns the MooseFS version of the followed leader's mfsmaster, or empty if it is unknown. */
    public Optional<String> leaderMasterVersion() {
        return followedLeader.map(leader -> leader.leader().id()).flatMap(peers::masterVersion);
    }

    /** Returns the position to report once mfsmaster has stopped. During a rollback, it keeps other nodes waiting. */
    public Position finalPosition() {
        Position position = state.position();
        return rollback.map(pending -> new Position(position.epoch(), pending.version()))
                .orElse(position);
    }
}

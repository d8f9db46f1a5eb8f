package org.mfsha.node.status;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.Coordinator.LeaderStage;

/** A node's current role, as shown in the cluster status. */
public enum Role {
    /** The node is the leader, and its mfsmaster is serving. */
    LEADER,
    /** The node is the leader, but its lease has expired, so its mfsmaster is not serving. */
    SUSPENDED,
    /** The node is the leader, but its mfsmaster has exited, and a pause prevents a takeover. */
    DOWN,
    /** The node is about to start or stop serving. */
    PREPARING,
    /** The node is a candidate that has loaded its replica. It can take over immediately if it is also hot. */
    STANDBY,
    /** The node is a candidate that has not loaded its replica yet. */
    REBUILDING,
    /** The node is in maintenance mode and must not become the leader. */
    MAINTENANCE,
    /** The node only votes. */
    WITNESS,
    /** The node is a remote standby, which only replicates. */
    REMOTE,
    /** A new cluster was forced without the node, so it no longer takes part in anything. */
    SUPERSEDED,
    /** The reporting node receives no heartbeats from the node. */
    UNREACHABLE,
    /** Only a newer version of mfsha knows the node's role. */
    @JsonEnumDefaultValue
    UNKNOWN;

    /** Returns the external form of this role, for example {@code leader}. */
    public String label() {
        return RecordJson.label(this);
    }

    /**
     * Returns the role of the local node, which is of the given kind.
     *
     * @param loaded whether its mfsmaster has loaded the replica, even if something else prevents a takeover
     */
    public static Role of(Coordinator.View view, NodeKind kind, boolean loaded) {
        if (view.leading().isPresent()) {
            LeaderStage stage = view.leading().get();
            return switch (stage) {
                case SERVING, SWITCHING_OVER -> LEADER;
                case SUSPENDED -> SUSPENDED;
                case DOWN -> DOWN;
                case ELECTED, STARTING, SALVAGING -> PREPARING;
            };
        }
        if (view.voterState().isSuperseded()) {
            return SUPERSEDED;
        }
        if (kind != NodeKind.CANDIDATE) {
            return kind == NodeKind.WITNESS ? WITNESS : REMOTE;
        }
        if (view.campaignStage().isPresent()) {
            return PREPARING;
        }
        return loaded || view.localStatus().hot() ? STANDBY : REBUILDING;
    }
}

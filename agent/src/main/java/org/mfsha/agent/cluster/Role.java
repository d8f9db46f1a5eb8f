package org.mfsha.agent.cluster;

import org.mfsha.core.NodeKind;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.Coordinator.LeaderStage;

/** A node's current role, as shown in the cluster status. */
public enum Role {
    /** The node is the leader, and its mfsmaster is serving. */
    LEADER("leader"),
    /** The node is the leader, but its lease has expired, so its mfsmaster is not serving. */
    SUSPENDED("suspended"),
    /** The node is the leader, but its mfsmaster has exited, and a pause prevents a takeover. */
    DOWN("down"),
    /** The node is about to start or stop serving. */
    PREPARING("preparing"),
    /** The node is a hot standby and can take over immediately. */
    STANDBY("standby"),
    /** The node is a candidate that is not yet ready to take over. */
    REBUILDING("rebuilding"),
    /** The node is in maintenance mode and must not become the leader. */
    MAINTENANCE("maintenance"),
    /** The node only votes. */
    WITNESS("witness"),
    /** The node is a remote standby, which only replicates. */
    REMOTE("remote"),
    /** A new cluster was forced without the node, so it no longer takes part in anything. */
    SUPERSEDED("superseded");

    private final String label;

    Role(String label) {
        this.label = label;
    }

    public String label() {
        return label;
    }

    /** Returns the role of the local node, which is of the given kind. */
    public static Role of(Coordinator.View view, NodeKind kind) {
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
        return view.localStatus().hot() ? STANDBY : REBUILDING;
    }
}

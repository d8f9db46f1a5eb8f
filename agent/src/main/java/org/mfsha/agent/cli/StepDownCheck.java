package org.mfsha.agent.cli;

import java.util.List;
import java.util.Optional;
import org.mfsha.agent.cluster.status.NodeStatus;
import org.mfsha.agent.cluster.status.Status;

/**
 * Checks whether the local agent can be stopped, which is the case if its node is not serving and is not needed for an
 * imminent takeover. Restart permits are not checked here; the leader grants them. Has no side effects.
 */
final class StepDownCheck {
    /**
     * The roles in which a node only follows the leader. In every other role its mfsmaster is serving, is about to
     * serve, or may resume serving.
     */
    private static final List<String> PASSIVE_ROLES = List.of("standby", "rebuilding", "maintenance", "witness");

    private StepDownCheck() {}

    /** Returns the reason why the agent must not be stopped now, or empty if it can be stopped. */
    static Optional<String> blocker(Status status) {
        NodeStatus self = status.nodes().stream()
                .filter(node -> node.name().equals(status.node()))
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException("the status reply does not include the node that sent it"));
        if (status.pause().isPresent()) {
            return Optional.of(
                    "failover is paused, so no agent should be restarted; run `mfsha resume` to end the pause");
        }
        if (!PASSIVE_ROLES.contains(self.role())) {
            return Optional.of(self.name() + " cannot be restarted safely while its role is " + self.role());
        }
        return status.leader().isEmpty() && self.hot()
                ? Optional.of("the cluster has no leader, and " + self.name()
                        + " is a hot standby that may have to take over")
                : Optional.empty();
    }
}

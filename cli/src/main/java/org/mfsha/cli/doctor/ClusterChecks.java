package org.mfsha.cli.doctor;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.checks.Check;
import org.mfsha.node.checks.CheckFailed;
import org.mfsha.node.checks.NotChecked;
import org.mfsha.node.checks.VersionsCheck;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ControlClient;
import org.mfsha.node.control.ControlException;
import org.mfsha.node.status.Status;
import org.mfsha.node.workers.Failures;

/**
 * Builds the checks that need a running agent. Queries the local agent for the cluster status and for the MooseFS
 * version of each candidate.
 */
public final class ClusterChecks {
    private final ControlClient agent;
    private final Optional<Status> status;
    private final String error;

    private ClusterChecks(ControlClient agent, Optional<Status> status, String error) {
        this.agent = agent;
        this.status = status;
        this.error = error;
    }

    /** Requests the agent's status. If the agent does not respond, the error is recorded instead of thrown. */
    public static ClusterChecks of(ControlClient agent) {
        try {
            return new ClusterChecks(agent, Optional.of(agent.request(Api.STATUS, Api.EMPTY)), "");
        } catch (ControlException e) {
            return new ClusterChecks(agent, Optional.empty(), Failures.message(e));
        }
    }

    /**
     * Returns the state of the local agent.
     *
     * @param hasRunBefore whether an agent on this node has ever taken part in an election
     */
    public AgentState agentState(boolean hasRunBefore) {
        return new AgentState(
                status.isPresent(),
                status.flatMap(Status::leader).equals(status.map(Status::node)) && status.isPresent(),
                status.map(current -> current.epoch() == 0).orElse(!hasRunBefore),
                status.filter(ClusterChecks::hasMaster).isPresent());
    }

    private static boolean hasMaster(Status status) {
        return status.leader().isPresent()
                || status.nodes().stream().anyMatch(node -> node.isBlockedBy(Reason.AWAITING_ADOPTION));
    }

    /**
     * Returns the check of the agent's status and, if the agent responds, the checks that compare the candidates.
     *
     * @param hasRunBefore whether an agent on this node has ever taken part in an election
     */
    public List<Check> checks(ClusterConfig cluster, boolean hasRunBefore) {
        List<Check> checks = new ArrayList<>();
        checks.add(new AgentCheck(status, error, hasRunBefore));
        if (status.isPresent()) {
            compareCandidates(cluster, checks);
        }
        return List.copyOf(checks);
    }

    private void compareCandidates(ClusterConfig cluster, List<Check> checks) {
        Map<String, MooseVersion> installed = new HashMap<>();
        for (Node candidate : cluster.nodes()) {
            if (!candidate.kind().hasReplica()) {
                continue;
            }
            String name = candidate.name();
            if (!isReachable(candidate)) { // The agent's status already lists the unreachable node as a problem.
                checks.add(new NotChecked("the MooseFS version of " + name, "it is not reachable"));
                continue;
            }
            try {
                MooseVersion.parse(agent.request(Api.SETTINGS, new Api.ReadSettings(name))
                                .version())
                        .ifPresentOrElse(
                                version -> installed.put(name, version),
                                () -> checks.add(VersionsCheck.unknownOn(name)));
            } catch (ControlException e) {
                checks.add(new CheckFailed("the MooseFS version of " + name, Failures.message(e)));
            }
        }
        Status current = status.orElseThrow();
        if (!installed.isEmpty()) {
            checks.add(VersionsCheck.of(current.leader(), current.nodes(), installed));
        }
    }

    private boolean isReachable(Node node) {
        return status.stream()
                .flatMap(current -> current.nodes().stream())
                .anyMatch(nodeStatus -> nodeStatus.name().equals(node.name()) && nodeStatus.reachable());
    }
}

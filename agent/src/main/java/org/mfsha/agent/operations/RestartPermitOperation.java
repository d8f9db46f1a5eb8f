package org.mfsha.agent.operations;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.core.NodeId;
import org.mfsha.linux.BootClock;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Api.PermitDecision;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.Disruption;
import org.mfsha.node.status.Risk;
import org.mfsha.node.status.RiskRule;

/**
 * Requests a restart permit from the leader ({@link RestartPermits}), for {@code mfsha step-down}. A node may also
 * restart if there is no leader or the cluster is paused, because no node can grant a permit then.
 */
public final class RestartPermitOperation implements RoutedOperation<Api.Restart, PermitDecision> {
    /** An election that has not finished within this time is not expected to finish. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);

    private final NodeId self;
    private final CurrentView view;
    private final RestartPermits permits;
    private final Supplier<RiskRule> rule;

    public RestartPermitOperation(NodeId self, CurrentView view, RestartPermits permits, Supplier<RiskRule> rule) {
        this.self = self;
        this.view = view;
        this.permits = permits;
        this.rule = rule;
    }

    @Override
    public NodeId targetNode(Api.Restart request) throws OperationException, InterruptedException {
        return leader().orElse(self);
    }

    @Override
    public PermitDecision onUnreachable(NodeId node, String reason) {
        return PermitDecision.deferred("the leader, " + node + ", did not respond: " + reason);
    }

    @Override
    public PermitDecision run(Api.Restart request, Caller caller) throws OperationException {
        String node = caller.origin();
        boolean noPermitNeeded =
                view.get().leader().isEmpty() || view.get().pause().isPresent();
        return noPermitNeeded && node.equals(self.name()) ? PermitDecision.GRANTED : requestPermit(node, request);
    }

    private PermitDecision requestPermit(String node, Api.Restart request) throws OperationException {
        OptionalLong since = view.leaderSinceNanos();
        return since.isEmpty()
                ? PermitDecision.deferred(self + " is no longer the leader")
                : permits.request(node, lostQuorum(node, request), since.getAsLong(), BootClock.nanos())
                        .map(PermitDecision::deferred)
                        .orElse(PermitDecision.GRANTED);
    }

    /**
     * Returns the loss of the quorum, if restarting the node would cause it and the operator has not accepted that. The
     * command checks this too, but only the leader knows which nodes' votes reach it.
     */
    private List<Risk> lostQuorum(String node, Api.Restart request) {
        if (request.allowOutage().orElse(false)) {
            return List.of();
        }
        return rule.get().risksOf(new Disruption.Stop(node)).stream()
                .filter(risk -> risk.kind() == Risk.Kind.QUORUM)
                .toList();
    }

    private Optional<NodeId> leader() throws OperationException, InterruptedException {
        view.await(
                current ->
                        current.leader().isPresent() && current.campaignStage().isEmpty(),
                ELECTION_TIMEOUT);
        Optional<NodeId> leader = view.get().leader();
        return view.get().pause().isEmpty() ? leader : Optional.empty();
    }
}

package org.mfsha.agent.admin.operations;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.rpc.Api;
import org.mfsha.agent.cluster.rpc.Api.PermitDecision;
import org.mfsha.agent.cluster.rpc.Caller;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.core.NodeId;
import org.mfsha.linux.BootClock;

/**
 * Requests a restart permit from the leader ({@link RestartPermits}), for {@code mfsha step-down}. A node may also
 * restart if there is no leader or the cluster is paused, because no node can grant a permit then.
 */
public final class RestartPermitOperation implements RoutedOperation<Api.Empty, PermitDecision> {
    /** An election that has not finished within this time is not expected to finish. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);

    private final NodeId self;
    private final CurrentView view;
    private final RestartPermits permits;

    public RestartPermitOperation(NodeId self, CurrentView view, RestartPermits permits) {
        this.self = self;
        this.view = view;
        this.permits = permits;
    }

    @Override
    public NodeId targetNode(Api.Empty request) throws OperationException {
        return leader().orElse(self);
    }

    @Override
    public PermitDecision onUnreachable(NodeId node, String reason) {
        return PermitDecision.deferred("the leader, " + node + ", did not respond: " + reason);
    }

    @Override
    public PermitDecision run(Api.Empty request, Caller caller) throws OperationException {
        String node = caller.origin();
        boolean noPermitNeeded =
                view.get().leader().isEmpty() || view.get().pause().isPresent();
        return noPermitNeeded && node.equals(self.name()) ? PermitDecision.GRANTED : requestPermit(node);
    }

    private PermitDecision requestPermit(String node) throws OperationException {
        OptionalLong since = view.leaderSinceNanos();
        return since.isEmpty()
                ? PermitDecision.deferred(self + " is no longer the leader")
                : permits.request(node, since.getAsLong(), BootClock.nanos())
                        .map(PermitDecision::deferred)
                        .orElse(PermitDecision.GRANTED);
    }

    private Optional<NodeId> leader() throws OperationException {
        try {
            view.await(
                    current -> current.leader().isPresent()
                            && current.campaignStage().isEmpty(),
                    ELECTION_TIMEOUT);
            return view.get().leader().filter(_ -> view.get().pause().isEmpty());
        } catch (InterruptedException e) {
            throw CoreClient.interrupted();
        }
    }
}

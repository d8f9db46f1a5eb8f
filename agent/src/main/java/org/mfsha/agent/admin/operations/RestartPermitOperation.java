package org.mfsha.agent.admin.operations;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.core.NodeId;
import org.mfsha.linux.BootClock;

/**
 * Requests a restart permit from the leader ({@link RestartPermits}), for {@code mfsha step-down}. Returns the reason why the
 * node has to wait, or an empty string if it may restart. Also returns an empty string if there is no leader or the
 * cluster is paused, because no node can grant a permit then.
 */
public final class RestartPermitOperation implements RoutedOperation {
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
    public NodeId targetNode(Map<String, Object> arguments) throws OperationException {
        return leader().orElse(self);
    }

    @Override
    public Object onUnreachable(NodeId node, String reason) {
        return "the leader, " + node + ", did not respond: " + reason;
    }

    @Override
    public Object run(Map<String, Object> arguments, Consumer<String> progress) throws OperationException {
        String node = RoutedOperation.stringArgument(arguments, ORIGIN_NODE);
        boolean noPermitNeeded =
                view.get().leader().isEmpty() || view.get().pause().isPresent();
        return noPermitNeeded && node.equals(self.name()) ? "" : requestPermit(node);
    }

    private String requestPermit(String node) throws OperationException {
        OptionalLong since = view.leaderSinceNanos();
        return since.isEmpty()
                ? self + " is no longer the leader"
                : permits.request(node, since.getAsLong(), BootClock.nanos()).orElse("");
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

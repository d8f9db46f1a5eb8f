package org.mfsha.agent.operations;

import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.PauseTracker;
import org.mfsha.agent.network.messages.PauseNotice;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.protocol.Event;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;

/**
 * Implements {@code mfsha resume}. Only the node that started the pause can end it, so the operation is executed there,
 * even if its agent was restarted and it is no longer the leader.
 */
public final class ResumeOperation implements RoutedOperation<Api.Empty, Outcome> {
    private final NodeId self;
    private final CoreClient core;
    private final PauseTracker pauses;

    public ResumeOperation(NodeId self, CoreClient core, PauseTracker pauses) {
        this.self = self;
        this.core = core;
        this.pauses = pauses;
    }

    @Override
    public NodeId targetNode(Api.Empty request) {
        return core.view()
                .leader()
                .or(() -> pauses.mostAuthoritative().map(PauseNotice::leader))
                .orElse(self);
    }

    @Override
    public Outcome onUnreachable(NodeId node, String reason) throws OperationException {
        throw new OperationException("the pause belongs to " + node + ", whose agent did not respond (" + reason
                + "). That node may still be serving, so no other node can end the pause. Start its "
                + "agent, which ends the pause, or wait for the pause to expire"
                + pauses.status()
                        .map(status -> "; it lasts " + status.formatExpiry())
                        .orElse(""));
    }

    @Override
    public Outcome run(Api.Empty request, Caller caller) throws OperationException {
        core.submitOrThrow(new Event.ResumeRequested(), "could not resume: ");
        core.await(view -> view.pause().isEmpty() && CoreClient.hasActiveLeader(view), PauseOperation.OUTCOME_TIMEOUT);
        Coordinator.View view = core.view();
        if (view.pause().isPresent()) {
            throw new OperationException(
                    "the pause has not ended yet: the guard has not confirmed its end; check `mfsha status`");
        }
        return Outcome.of(
                CoreClient.hasActiveLeader(view)
                        ? "resumed: " + view.leader().get() + " is the leader in epoch " + view.leaderEpoch()
                        : "resumed: there is no leader yet; check `mfsha status`");
    }
}

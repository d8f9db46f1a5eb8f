package org.mfsha.agent.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.Views;
import org.mfsha.agent.network.requests.InMemoryRequester;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.network.transport.RemoteException;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Api.PermitDecision;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.status.RiskExamples;

/** Tests how m2 requests a restart permit from its leader, {@link Views#SELF}. */
final class RestartPermitOperationTest {
    private static RestartPermitOperation operation(NodeId node, CurrentView view) {
        var permits = new RestartPermits(
                () -> {
                    throw new IllegalStateException("only the leader may grant a restart permit");
                },
                new PeerTable());
        return new RestartPermitOperation(node, view, permits, () -> RiskExamples.rule("m1 leader"));
    }

    private static PermitDecision requestPermit(Requester sender) throws OperationException, InterruptedException {
        var self = new NodeId("m2");
        RestartPermitOperation operation = operation(self, new CurrentView(Views.following(Views.SELF.name())));
        return new OperationRouter(self, sender, new OperationTable())
                .route(Api.RESTART_PERMIT, operation, new Api.Restart(Optional.empty()), Caller.LOCAL);
    }

    /** Returns the reply of a node that has just lost the leadership. */
    private static InputStream replyOfFormerLeader(String name, byte[] body) throws IOException {
        var view = new CurrentView(Views.leading(LeaderStage.SERVING));
        view.set(Views.leading(LeaderStage.SERVING));
        view.set(Views.following("m3"));
        var router = new OperationRouter(
                Views.SELF,
                (_, _, _) -> {
                    throw new IOException("the former leader must not forward the request");
                },
                new OperationTable());
        router.add(Api.RESTART_PERMIT, operation(Views.SELF, view));
        var handlers = new RequestHandlers().addStreaming(Requests.OPERATION, router::executeForwarded);
        return new InMemoryRequester(handlers).transmit(Views.SELF, name, body);
    }

    @Test
    void formerLeaderDoesNotGrantPermit() throws OperationException, InterruptedException {
        assertThat(requestPermit((_, name, body) -> replyOfFormerLeader(name, body)))
                .isEqualTo(PermitDecision.deferred("self is no longer the leader"));
    }

    @Test
    void emptyReplyDoesNotGrantPermit() throws OperationException, InterruptedException {
        assertThat(requestPermit((_, _, _) -> InputStream.nullInputStream()).granted())
                .isFalse();
    }

    @Test
    void returnsWaitReasonIfLeaderIsUnreachableAndFailsIfLeaderRefuses()
            throws OperationException, InterruptedException {
        assertThat(requestPermit((_, _, _) -> {
                    throw new IOException("connection refused");
                }))
                .isEqualTo(PermitDecision.deferred("the leader, self, did not respond: connection refused"));
        assertThatThrownBy(() -> requestPermit((_, _, _) -> {
                    throw new RemoteException("your vote is needed");
                }))
                .isInstanceOf(OperationException.class)
                .hasMessage("self reported: your vote is needed");
    }
}

package org.mfsha.agent.admin.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.Views;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.cluster.transport.RemoteException;
import org.mfsha.agent.replication.LogFetchClient;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;

/** Tests how m2 requests a restart permit from its leader, {@link Views#SELF}. */
final class RestartPermitOperationTest {
    private static OperationRouter router(String node, CurrentView view, LogFetchClient.RequestSender sender) {
        var permits = new RestartPermits(
                () -> {
                    throw new IllegalStateException("only the leader may grant a restart permit");
                },
                new PeerTable());
        var self = new NodeId(node);
        return new OperationRouter(
                self, sender, Map.of("restart-permit", new RestartPermitOperation(self, view, permits)));
    }

    private static Object requestPermit(LogFetchClient.RequestSender sender) throws OperationException {
        return router("m2", new CurrentView(Views.following(Views.SELF.name())), sender)
                .operations()
                .get("restart-permit")
                .run(Map.of());
    }

    /** Returns the router of a node that has just lost the leadership. */
    private static OperationRouter formerLeader() {
        var view = new CurrentView(Views.leading(LeaderStage.SERVING));
        view.set(Views.leading(LeaderStage.SERVING));
        view.set(Views.following("m3"));
        return router(Views.SELF.name(), view, (_, _, _) -> {
            throw new IOException("the former leader must not forward the request");
        });
    }

    private static InputStream replyOfFormerLeader(byte[] body) throws IOException {
        var reply = new ByteArrayOutputStream();
        formerLeader().handle("restart-permit", new ByteArrayInputStream(body), reply);
        return new ByteArrayInputStream(reply.toByteArray());
    }

    @Test
    void formerLeaderDoesNotGrantPermit() throws OperationException {
        assertThat(requestPermit((_, _, body) -> replyOfFormerLeader(body))).isEqualTo("self is no longer the leader");
    }

    @Test
    void returnsWaitReasonIfLeaderIsUnreachableAndFailsIfLeaderRefuses() throws OperationException {
        assertThat(requestPermit((_, _, _) -> {
                    throw new IOException("connection refused");
                }))
                .isEqualTo("the leader, self, did not respond: connection refused");
        assertThatThrownBy(() -> requestPermit((_, _, _) -> {
                    throw new RemoteException("your vote is needed");
                }))
                .isInstanceOf(OperationException.class)
                .hasMessage("self reported: your vote is needed");
    }
}

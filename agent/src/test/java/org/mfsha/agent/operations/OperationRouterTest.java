package org.mfsha.agent.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.requests.InMemoryRequester;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.control.OperationType;
import org.mfsha.node.control.Outcome;

final class OperationRouterTest {
    private static final NodeId M1 = new NodeId("m1");
    private static final NodeId M2 = new NodeId("m2");
    private static final Api.Pause PAUSE = new Api.Pause(1_000, "root", "a \"reason\"\nand more");

    private final CountDownLatch flushed = new CountDownLatch(1);
    private final OperationTable remoteControl = new OperationTable();
    private final OperationRouter remote =
            new OperationRouter(M2, (_, _, _) -> InputStream.nullInputStream(), remoteControl);
    private final OperationRouter local = new OperationRouter(M1, this::sendToRemote, new OperationTable());

    /** An operation that always runs on m2, regardless of the node that receives the request. */
    private record OnM2<Q, R>(Operation<Q, R> operation) implements RoutedOperation<Q, R> {
        @Override
        public NodeId targetNode(Q request) {
            return M2;
        }

        @Override
        public R run(Q request, Caller caller) throws OperationException, InterruptedException {
            return operation.run(request, caller);
        }
    }

    private InputStream sendToRemote(NodeId node, String name, byte[] body) throws IOException {
        assertThat(node).isEqualTo(M2);
        var handlers = new RequestHandlers().addStreaming(Requests.OPERATION, remote::executeForwarded);
        return new InMemoryRequester(handlers, flushed::countDown).transmit(node, name, body);
    }

    private <Q extends Record, R> R forward(OperationType<Q, R> type, Q request, Caller caller, Operation<Q, R> body)
            throws OperationException, InterruptedException {
        var operation = new OnM2<Q, R>(body);
        remote.add(type, operation);
        return local.route(type, operation, request, caller);
    }

    @Test
    void forwardsRequestAndOriginAndReturnsProgress() throws Exception {
        var steps = new ArrayList<String>();

        Outcome result = forward(Api.PAUSE, PAUSE, Caller.withProgress(steps::add), (request, caller) -> {
            caller.progress("half\ndone");
            return Outcome.of("{" + caller.origin() + "\n" + request.equals(PAUSE));
        });

        assertThat(result.message()).isEqualTo("{m1\ntrue");
        assertThat(steps).containsExactly("half\ndone");
    }

    @Test
    void forwardsRequestWithoutArguments() throws Exception {
        Outcome result = forward(Api.RESUME, Api.EMPTY, Caller.LOCAL, (_, caller) -> Outcome.of(caller.origin()));

        assertThat(result.message()).isEqualTo("m1");
    }

    @Test
    void errorNamesTheNodeThatRefused() {
        Operation<Api.Pause, Outcome> refusal = (_, _) -> {
            throw new OperationException("not now");
        };

        assertThatThrownBy(() -> forward(Api.PAUSE, PAUSE, Caller.LOCAL, refusal))
                .isInstanceOf(OperationException.class)
                .hasMessage("m2 reported: not now");
    }

    @Test
    void otherNodeCannotRequestLocalOperation() {
        Operation<Api.Empty, Outcome> promote = (_, _) -> Outcome.of("promoted");
        remoteControl.add(Api.PROMOTE, promote);

        assertThatThrownBy(() -> local.route(Api.PROMOTE, new OnM2<>(promote), Api.EMPTY, Caller.LOCAL))
                .hasMessageContaining("unknown operation promote");
    }

    /** Without keepalives, the stream would time out. */
    @Test
    void sendsKeepaliveDuringSlowOperation() throws Exception {
        Outcome result = forward(Api.RESUME, Api.EMPTY, Caller.LOCAL, (_, _) -> {
            try {
                return Outcome.of(flushed.await(1, TimeUnit.MINUTES) ? "done" : "no keepalive was sent");
            } catch (InterruptedException e) {
                throw new OperationException("interrupted");
            }
        });

        assertThat(result.message()).isEqualTo("done");
    }

    @Test
    void forwardsFactsOfResultAndOfRefusal() throws Exception {
        Outcome outcome = Outcome.of("text", new Api.NotAdded(true));
        Operation<Api.Pause, Outcome> refusal = (_, _) -> {
            throw new OperationException(outcome);
        };

        assertThat(forward(Api.RESUME, Api.EMPTY, Caller.LOCAL, (_, _) -> outcome))
                .isEqualTo(outcome);
        assertThatThrownBy(() -> forward(Api.PAUSE, PAUSE, Caller.LOCAL, refusal))
                .isInstanceOfSatisfying(
                        OperationException.class,
                        e -> assertThat(e.outcome().facts()).isEqualTo(outcome.facts()));
    }
}

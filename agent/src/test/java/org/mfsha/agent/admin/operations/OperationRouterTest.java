package org.mfsha.agent.admin.operations;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.core.NodeId;

final class OperationRouterTest {
    private static final NodeId M1 = new NodeId("m1");
    private static final NodeId M2 = new NodeId("m2");

    private final List<Map<String, Object>> requests = new ArrayList<>();

    /** An operation that always runs on m2, regardless of the node that receives the request. */
    private final RoutedOperation operation = new RoutedOperation() {
        @Override
        public NodeId targetNode(Map<String, Object> arguments) {
            return M2;
        }

        @Override
        public Object run(Map<String, Object> arguments, Consumer<String> progress) {
            requests.add(arguments);
            progress.accept("half done");
            return Map.of("done", true);
        }
    };

    private final OperationRouter remote =
            new OperationRouter(M2, (_, _, _) -> ByteArrayInputStream.nullInputStream(), Map.of("do", operation));
    private final OperationRouter local = new OperationRouter(
            M1,
            (node, name, body) -> {
                assertThat(node).isEqualTo(M2);
                var reply = new ByteArrayOutputStream();
                remote.handle(name, new ByteArrayInputStream(body), reply);
                return new ByteArrayInputStream(reply.toByteArray());
            },
            Map.of("do", operation));

    @Test
    void forwardsArgumentsAndOriginAndReturnsProgress() throws Exception {
        var steps = new ArrayList<String>();
        String reason = "a \"reason\"\nand more";

        Object result = local.operations().get("do").run(Map.of("reason", reason), steps::add);

        assertThat(result).isEqualTo(Map.of("done", true));
        assertThat(steps).containsExactly("half done");
        assertThat(requests)
                .containsExactly(Map.of(
                        "reason", reason, RoutedOperation.ORIGIN_NODE, "m1", RoutedOperation.WITH_PROGRESS, true));
    }

    /** Without keepalives, the stream would time out. */
    @Test
    void sendsKeepaliveDuringSlowOperation() throws Exception {
        var flushed = new CountDownLatch(1);
        var reply = new ByteArrayOutputStream() {
            @Override
            public void flush() {
                flushed.countDown();
            }
        };
        RoutedOperation slow = new RoutedOperation() {
            @Override
            public NodeId targetNode(Map<String, Object> arguments) {
                return M2;
            }

            @Override
            public Object run(Map<String, Object> arguments, Consumer<String> progress) throws OperationException {
                try {
                    return flushed.await(1, TimeUnit.MINUTES) ? "done" : "no keepalive was sent";
                } catch (InterruptedException e) {
                    throw new OperationException("interrupted");
                }
            }
        };

        new OperationRouter(M2, (_, _, _) -> ByteArrayInputStream.nullInputStream(), Map.of("do", slow))
                .handle("do", new ByteArrayInputStream(new byte[] {'{', '}'}), reply);

        assertThat(reply.toString(StandardCharsets.UTF_8)).isEqualTo(" done");
    }
}

package org.mfsha.agent.admin.operations;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.mfsha.agent.cluster.rpc.Operation;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.cluster.transport.RemoteException;
import org.mfsha.agent.replication.LogFetchClient;
import org.mfsha.core.NodeId;
import tools.jackson.jr.ob.JSON;

/**
 * Routes operations to the node that executes them. A remote target must be a candidate, because a witness accepts no
 * requests.
 *
 * <p>A request consists of the operation's name and its arguments as JSON. In the reply, each complete line is a
 * progress message, spaces are keep-alives, and the text after the last newline is the result, as plain text or JSON.
 * Thread-safe.
 */
public final class OperationRouter {
    private static final Logger LOG = System.getLogger(OperationRouter.class.getName());
    private static final int MAX_REPLY_BYTES = 4 << 20;

    /** The keep-alive interval; shorter than the idle timeout of a stream between agents. */
    private static final long KEEP_ALIVE_SECONDS = 1;

    private final NodeId self;
    private final LogFetchClient.RequestSender streams;
    private final Map<String, RoutedOperation> operations;

    /** @param streams sends requests to other nodes */
    public OperationRouter(NodeId self, LogFetchClient.RequestSender streams, Map<String, RoutedOperation> operations) {
        this.self = self;
        this.streams = streams;
        this.operations = Map.copyOf(operations);
    }

    /** Returns the operations for the local control socket, each wrapped so that it is routed to its target node. */
    public Map<String, Operation> operations() {
        Map<String, Operation> local = new HashMap<>();
        operations.forEach((name, operation) -> local.put(name, new Operation() {
            @Override
            public Object run(Map<String, Object> arguments) throws OperationException {
                return OperationRouter.this.run(name, operation, arguments, _ -> {});
            }

            @Override
            public Object run(Map<String, Object> arguments, Consumer<String> progress) throws OperationException {
                var withProgress = new HashMap<>(arguments);
                withProgress.put(RoutedOperation.WITH_PROGRESS, true);
                return OperationRouter.this.run(name, operation, withProgress, progress);
            }
        }));
        return local;
    }

    private Object run(
            String name, RoutedOperation operation, Map<String, Object> clientArguments, Consumer<String> progress)
            throws OperationException {
        var arguments = new HashMap<>(clientArguments);
        arguments.put(RoutedOperation.ORIGIN_NODE, self.name());
        NodeId node = operation.targetNode(arguments);
        if (node.equals(self)) {
            return operation.run(arguments, progress);
        }
        try {
            return forward(node, name, arguments, progress);
        } catch (RemoteException e) {
            throw new OperationException(node + " reported: " + e.getMessage());
        } catch (IOException e) {
            return operation.onUnreachable(node, String.valueOf(e.getMessage()));
        }
    }

    private Object forward(NodeId node, String name, Map<String, Object> arguments, Consumer<String> progress)
            throws IOException {
        String body = JSON.std.asString(arguments);
        try (InputStream reply = streams.request(node, name, body.getBytes(StandardCharsets.UTF_8))) {
            var line = new ByteArrayOutputStream();
            for (int next = reply.read(); next >= 0; next = reply.read()) {
                if (line.size() == MAX_REPLY_BYTES) {
                    throw new IOException("the reply exceeds the size limit");
                }
                if (next == '\n') {
                    progress.accept(line.toString(StandardCharsets.UTF_8).strip());
                    line.reset();
                } else {
                    line.write(next);
                }
            }
            String result = line.toString(StandardCharsets.UTF_8).strip();
            return result.startsWith("{") ? JSON.std.mapFrom(result) : result;
        }
    }

    /**
     * Executes an operation that another node has forwarded.
     *
     * @throws IOException with the reason, if the operation fails
     */
    public void handle(String name, InputStream body, OutputStream response) throws IOException {
        RoutedOperation operation = Optional.ofNullable(operations.get(name))
                .orElseThrow(() ->
                        new IOException("unknown request '" + name + "': run the same version of mfsha on every node"));
        String text = new String(body.readAllBytes(), StandardCharsets.UTF_8);
        Map<String, Object> arguments = JSON.std.mapFrom(text);
        Object result = runWithKeepAlive(() -> operation.run(arguments, step -> send(response, step + "\n")), response);
        String reply = result instanceof String string ? string : JSON.std.asString(result);
        response.write(reply.getBytes(StandardCharsets.UTF_8));
    }

    private static Object runWithKeepAlive(Callable<Object> work, OutputStream response) throws IOException {
        var task = new FutureTask<>(work);
        Thread.ofVirtual().name("routed-operation").start(task);
        try {
            while (true) {
                try {
                    return task.get(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS);
                } catch (TimeoutException _) {
                    send(response, " ");
                }
            }
        } catch (ExecutionException e) {
            throw new IOException(e.getCause().getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } finally {
            task.cancel(true);
        }
    }

    private static void send(OutputStream response, String text) {
        synchronized (response) {
            try {
                response.write(text.getBytes(StandardCharsets.UTF_8));
                response.flush();
            } catch (IOException e) {
                LOG.log(Level.DEBUG, () -> "could not send progress to the node that forwarded the operation: " + e);
            }
        }
    }
}

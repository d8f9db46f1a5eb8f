package org.mfsha.agent.admin.operations;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.cluster.rpc.Caller;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.cluster.rpc.OperationTable;
import org.mfsha.agent.cluster.rpc.OperationType;
import org.mfsha.agent.cluster.rpc.Wire;
import org.mfsha.agent.cluster.transport.RemoteException;
import org.mfsha.agent.replication.stream.LogFetchClient;
import org.mfsha.agent.workers.Failures;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.NodeId;

/**
 * Routes operations to the node that executes them. A remote target must be a candidate, because a witness accepts no
 * requests. Other nodes can request only the operations that were added to this router. Thread-safe.
 */
public final class OperationRouter {
    /** The name of the stream request whose body is an RPC request. */
    static final String REQUEST = "operation";

    private static final Logger LOG = System.getLogger(OperationRouter.class.getName());

    /** The keep-alive interval; shorter than the idle timeout of a stream between agents. */
    private static final long KEEP_ALIVE_SECONDS = 1;

    private final NodeId self;
    private final LogFetchClient.RequestSender streams;
    private final OperationTable local;
    private final OperationTable forwarded = new OperationTable();

    /**
     * Creates a router without operations.
     *
     * @param streams sends requests to other nodes
     * @param local the operations of the control socket, to which the routed operations are added
     */
    public OperationRouter(NodeId self, LogFetchClient.RequestSender streams, OperationTable local) {
        this.self = self;
        this.streams = streams;
        this.local = local;
    }

    /** Offers an operation on the control socket and to other nodes. */
    public <Q extends Record, R> void add(OperationType<Q, R> type, RoutedOperation<? super Q, R> operation) {
        local.add(type, (request, caller) -> route(type, operation, request, caller));
        forwarded.add(type, operation);
    }

    /** Executes a routed operation on behalf of this agent itself. */
    public <Q extends Record, R> R call(OperationType<Q, R> type, RoutedOperation<? super Q, R> operation, Q request)
            throws OperationException, InterruptedException {
        return route(type, operation, request, Caller.LOCAL);
    }

    /** Executes a local client's request on the target node, which may be this node. */
    <Q extends Record, R> R route(
            OperationType<Q, R> type, RoutedOperation<? super Q, R> operation, Q request, Caller client)
            throws OperationException, InterruptedException {
        Caller caller = client.onNode(self.name());
        NodeId node = operation.targetNode(request);
        if (node.equals(self)) {
            return operation.run(request, caller);
        }
        try (InputStream reply = streams.request(node, REQUEST, Wire.request(type, request, caller))) {
            return Wire.readReply(type, reply, caller);
        } catch (OperationException | RemoteException e) {
            throw new OperationException(node + " reported: " + e.getMessage());
        } catch (IOException e) {
            return operation.onUnreachable(node, Failures.message(e));
        }
    }

    /**
     * Executes an operation that another node has forwarded. If the operation fails, the reply states the reason.
     *
     * @throws IOException if the stream request is not an operation, or the stream fails
     */
    public void handle(String request, InputStream body, OutputStream response) throws IOException {
        if (!request.equals(REQUEST)) {
            throw new IOException("unknown request '" + request + "': run the same version of mfsha on every node");
        }
        String line = new String(body.readAllBytes(), StandardCharsets.UTF_8);
        var interim = new InterimOutput(response);
        Workers.startVirtual("operation-keep-alive", interim::sendKeepAlives);
        byte[] reply;
        try {
            reply = forwarded.execute(line, interim::send);
        } finally {
            interim.finish();
        }
        response.write(reply);
    }

    /** Writes the progress lines and keep-alives that precede a reply. Thread-safe. */
    private static final class InterimOutput {
        private final OutputStream response;
        private final CountDownLatch finished = new CountDownLatch(1);

        InterimOutput(OutputStream response) {
            this.response = response;
        }

        void sendKeepAlives() {
            try {
                while (!finished.await(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)) {
                    send(new byte[] {' '});
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        synchronized void send(byte[] bytes) {
            try {
                if (finished.getCount() > 0) {
                    response.write(bytes);
                    response.flush();
                }
            } catch (IOException e) {
                LOG.log(Level.DEBUG, () -> "could not send progress to the node that forwarded the operation: " + e);
            }
        }

        /** Waits for a write in progress. This object does not use the stream afterwards. */
        synchronized void finish() {
            finished.countDown();
        }
    }
}

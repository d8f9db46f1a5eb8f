package org.mfsha.agent.operations;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import org.mfsha.agent.network.requests.Replies;
import org.mfsha.agent.network.requests.ReplyWriter;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.network.requests.Requests.ControlLine;
import org.mfsha.agent.network.transport.RemoteException;
import org.mfsha.agent.network.transport.StreamLimits;
import org.mfsha.core.NodeId;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.control.OperationType;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.control.Wire;
import org.mfsha.node.workers.Failures;

/**
 * Routes operations to the node that executes them. A remote target must be a candidate, because a witness accepts no
 * requests. Other nodes can request only the operations that were added to this router. Thread-safe.
 */
public final class OperationRouter {
    private static final Logger LOG = System.getLogger(OperationRouter.class.getName());

    private final NodeId self;
    private final Requester requester;
    private final OperationTable local;
    private final OperationTable forwarded = new OperationTable();

    /**
     * Creates a router without operations.
     *
     * @param requester sends requests to other nodes
     * @param local the operations of the control socket, to which the routed operations are added
     */
    public OperationRouter(NodeId self, Requester requester, OperationTable local) {
        this.self = self;
        this.requester = requester;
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
        var line = new ControlLine(Wire.request(type, request, caller));
        try (Replies<ControlLine> replies = requester.open(node, Requests.OPERATION, line)) {
            return Wire.readReply(type, () -> replies.next().json(), caller);
        } catch (OperationException e) {
            throw new OperationException(new Outcome(
                    node + " reported: " + e.getMessage(), e.outcome().facts()));
        } catch (RemoteException e) {
            throw new OperationException(node + " reported: " + e.getMessage());
        } catch (IOException e) {
            return operation.onUnreachable(node, Failures.message(e));
        }
    }

    /**
     * Executes an operation that another node has forwarded. If the operation fails, the reply states the reason. The
     * operation continues if that node has gone.
     */
    public void executeForwarded(ControlLine request, ReplyWriter<ControlLine> replies)
            throws IOException, InterruptedException {
        replies.sendWhenDone(
                () -> new ControlLine(forwarded.execute(request.json(), line -> sendProgress(line, replies))),
                StreamLimits.DEFAULT.requestTimeout());
    }

    private static void sendProgress(String line, ReplyWriter<ControlLine> replies) {
        try {
            replies.send(new ControlLine(line));
        } catch (IOException e) {
            LOG.log(Level.DEBUG, () -> "could not send progress to the node that forwarded the operation: " + e);
        }
    }
}

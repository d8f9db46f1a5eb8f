package org.mfsha.agent.operations;

import java.util.stream.Collectors;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;

/**
 * An operation that can be requested on any node and is executed on one specific node. {@link OperationRouter} forwards
 * it there.
 *
 * @param <Q> the type of the request
 * @param <R> the type of the result
 */
public interface RoutedOperation<Q, R> extends Operation<Q, R> {
    /** Returns the node that executes the operation: a candidate, or the local node. */
    NodeId targetNode(Q request) throws OperationException, InterruptedException;

    /** Returns the result, or throws the error, for the case that the target node's agent does not respond. */
    default R onUnreachable(NodeId node, String reason) throws OperationException {
        throw new OperationException(node + " did not respond (" + reason + "): check `mfsha status`, then try again");
    }

    /**
     * Returns the candidate with the given name.
     *
     * @param witnessError the explanation for the error message if the node is a witness
     */
    static NodeId candidate(ClusterConfig cluster, String name, String witnessError) throws OperationException {
        Node node = cluster.node(name)
                .orElseThrow(() -> new OperationException("unknown node " + name + "; the cluster nodes are "
                        + cluster.nodes().stream().map(Node::name).collect(Collectors.joining(", "))));
        if (node.kind() == NodeKind.WITNESS) {
            throw new OperationException(name + " is a witness: " + witnessError);
        }
        return new NodeId(name);
    }
}

package org.mfsha.agent.admin.operations;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.rpc.Operation;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.NodeKind;
import org.mfsha.core.NodeId;

/**
 * An operation that can be requested on any node and is executed on one specific node. {@link OperationRouter} forwards it there.
 */
public interface RoutedOperation extends Operation.WithProgress {
    /** Argument key: the node on which the operation was requested. */
    String ORIGIN_NODE = "origin";

    /** Argument key: present if the client has requested progress messages. The result may then be more detailed. */
    String WITH_PROGRESS = "withProgress";

    /** Returns the node that executes the operation: a candidate, or the local node. */
    NodeId targetNode(Map<String, Object> arguments) throws OperationException;

    /** Returns the result, or throws the error, for the case that the target node's agent does not respond. */
    default Object onUnreachable(NodeId node, String reason) throws OperationException {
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

    /** Returns an argument as a string; an empty string if it is absent. */
    static String stringArgument(Map<String, Object> arguments, String name) {
        return Optional.ofNullable(arguments.get(name)).map(Object::toString).orElse("");
    }
}

package org.mfsha.agent.cluster.rpc;

import java.util.Map;
import java.util.function.Consumer;

/** An operation that the agent executes on request. Called in a virtual thread, possibly concurrently. */
@FunctionalInterface
public interface Operation {
    /**
     * Executes the operation.
     *
     * @param arguments the members of the JSON request, except the operation's name
     * @return a JSON-compatible value (map, list, string, number or boolean); never null
     * @throws OperationException if the operation fails; the message is shown to the user
     */
    Object run(Map<String, Object> arguments) throws OperationException;

    /** Executes the operation for a client that has requested progress messages. */
    default Object run(Map<String, Object> arguments, Consumer<String> progress) throws OperationException {
        return run(arguments);
    }

    /** A long-running operation that reports its progress, one line at a time. */
    interface WithProgress extends Operation {
        @Override
        Object run(Map<String, Object> arguments, Consumer<String> progress) throws OperationException;

        @Override
        default Object run(Map<String, Object> arguments) throws OperationException {
            return run(arguments, _ -> {});
        }
    }
}

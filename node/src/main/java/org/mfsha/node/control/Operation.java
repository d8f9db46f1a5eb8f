package org.mfsha.node.control;

/**
 * An operation that the agent executes on request. Called in a virtual thread, possibly concurrently.
 *
 * @param <Q> the type of the request
 * @param <R> the type of the result
 */
@FunctionalInterface
public interface Operation<Q, R> {
    /**
     * Executes the operation.
     *
     * @throws OperationException if the operation fails; the message is shown to the user
     */
    R run(Q request, Caller caller) throws OperationException, InterruptedException;
}

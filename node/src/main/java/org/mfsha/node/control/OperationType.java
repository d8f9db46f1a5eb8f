package org.mfsha.node.control;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.mfsha.node.status.RecordJson;

/**
 * Describes an operation to both its clients and its server. {@link Api} lists all of them.
 *
 * @param <Q> the type of the request
 * @param <R> the type of the result
 * @param name the name of the operation on the wire
 * @param requestType the record whose components are the arguments
 * @param resultReader converts the members of a reply to the result; throws {@link IllegalArgumentException} if it is
 *     invalid
 */
public record OperationType<Q extends Record, R>(
        String name, Class<Q> requestType, Function<Map<?, ?>, R> resultReader) {
    /** Describes an operation whose result is an {@link Outcome}. */
    static <Q extends Record> OperationType<Q, Outcome> ofOutcome(String name, Class<Q> requestType) {
        return new OperationType<>(name, requestType, reply -> Wire.outcome(reply, Wire.RESULT));
    }

    /** Describes an operation whose result is a record. */
    static <Q extends Record, R extends Record> OperationType<Q, R> ofRecord(
            String name, Class<Q> requestType, Class<R> resultType) {
        return new OperationType<>(name, requestType, reply -> RecordJson.read(resultType, reply.get(Wire.RESULT)));
    }

    /** Describes an operation whose result is a list of records. */
    static <Q extends Record, E extends Record> OperationType<Q, List<E>> ofList(
            String name, Class<Q> requestType, Class<E> elementType) {
        return new OperationType<>(
                name, requestType, reply -> RecordJson.readList(elementType, reply.get(Wire.RESULT)));
    }
}

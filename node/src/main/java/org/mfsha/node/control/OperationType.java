package org.mfsha.node.control;

import java.util.List;
import java.util.function.Function;
import org.mfsha.node.status.RecordJson;

/**
 * Describes an operation to both its clients and its server. {@link Api} lists all of them.
 *
 * @param <Q> the type of the request
 * @param <R> the type of the result
 * @param name the name of the operation on the wire
 * @param requestType the record whose components are the arguments
 * @param resultReader converts parsed JSON to the result; throws {@link IllegalArgumentException} if it is invalid
 */
public record OperationType<Q extends Record, R>(String name, Class<Q> requestType, Function<Object, R> resultReader) {
    /** Describes an operation whose result is a message for the operator. */
    static <Q extends Record> OperationType<Q, String> ofText(String name, Class<Q> requestType) {
        return new OperationType<>(name, requestType, json -> RecordJson.read(String.class, json));
    }

    /** Describes an operation whose result is a record. */
    static <Q extends Record, R extends Record> OperationType<Q, R> ofRecord(
            String name, Class<Q> requestType, Class<R> resultType) {
        return new OperationType<>(name, requestType, json -> RecordJson.read(resultType, json));
    }

    /** Describes an operation whose result is a list of records. */
    static <Q extends Record, E extends Record> OperationType<Q, List<E>> ofList(
            String name, Class<Q> requestType, Class<E> elementType) {
        return new OperationType<>(name, requestType, json -> RecordJson.readList(elementType, json));
    }
}

package org.mfsha.node.control;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.mfsha.node.status.RecordJson;

/**
 * The result or the refusal of an operation that changes something. A program must read only the facts, because the
 * wording of the message can change in any release. Immutable.
 *
 * @param message the text for the operator
 * @param facts the components of a record of {@link Api}, by name. Any of them may be missing, because the agent that
 *     has executed or forwarded the operation may run another release
 */
public record Outcome(String message, Map<String, Object> facts) {
    /** Copies the map, and keeps its order. */
    public Outcome {
        facts = Collections.unmodifiableMap(new LinkedHashMap<>(facts));
    }

    /** Returns an outcome from which a program needs to know only whether the operation has succeeded. */
    public static Outcome of(String message) {
        return new Outcome(message, Map.of());
    }

    /** Returns an outcome whose facts are the components of a record. */
    public static Outcome of(String message, Record facts) {
        return new Outcome(message, RecordJson.toMap(facts));
    }
}

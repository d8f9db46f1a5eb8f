package org.mfsha.lab.bench;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.mfsha.lab.control.JsonFields;

/**
 * Holds what a trial produced.
 *
 * @param values the measured values; empty if the trial failed
 * @param note why the trial failed or timed out; otherwise empty
 */
record Result(Outcome outcome, Map<?, ?> values, String note) {
    /** Classifies the end of a trial. */
    enum Outcome {
        OK,
        /** The tool did not recover. This counts as a result. */
        TIMED_OUT,
        /** The harness failed. This is not a result of the tool, so the trial is repeated. */
        FAILED
    }

    static Result ok(Map<?, ?> values) {
        return new Result(Outcome.OK, values, "");
    }

    static Result failed(String note) {
        return new Result(Outcome.FAILED, Map.of(), note);
    }

    /** Reads the fields that {@link #toJson} writes. Throws {@link IllegalArgumentException} for an unknown outcome. */
    static Result of(JsonFields json) {
        String outcome = json.text("outcome").orElse("");
        return new Result(
                Outcome.valueOf(outcome.toUpperCase(Locale.ROOT).replace('-', '_')),
                json.object("result").map(),
                json.text("note").orElse(""));
    }

    boolean counts() {
        return outcome != Outcome.FAILED;
    }

    Map<String, Object> toJson() {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("outcome", Trial.id(outcome));
        if (!note.isEmpty()) {
            json.put("note", note);
        }
        if (counts()) {
            json.put("result", values);
        }
        return json;
    }
}

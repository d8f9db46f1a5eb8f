package org.mfsha.lab.bench;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import org.mfsha.lab.control.JsonFields;

/**
 * Holds one line of the {@link ResultFile}.
 *
 * @param trial the number within the cell, starting at 1; a failed trial has the same number as its repetition
 * @param planned the number of results that complete the cell
 * @param seconds the duration of the trial, including the set-up that it needed
 */
record TrialRecord(String cell, int trial, int planned, Instant at, Origin origin, double seconds, Result result) {
    /**
     * Reads a record. Throws {@link IllegalArgumentException} if it lacks a cell, a number or a valid outcome, and
     * {@link java.time.DateTimeException} for an invalid time.
     */
    static TrialRecord of(JsonFields json) {
        if (json.number("trial") < 1 || json.number("planned") < 1) {
            throw new IllegalArgumentException("trial and planned must be at least 1");
        }
        return new TrialRecord(
                json.text("cell").orElseThrow(() -> new IllegalArgumentException("the cell is missing")),
                (int) json.number("trial"),
                (int) json.number("planned"),
                Instant.ofEpochMilli(json.instant("at")),
                Origin.of(json),
                json.decimal("seconds").orElse(0.0),
                Result.of(json));
    }

    /** Returns the record with the kind and the parameters of its cell, which only the report reads. */
    Map<String, Object> toJson(Cell definition) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("cell", cell);
        json.put("kind", definition.kind());
        json.put("trial", trial);
        json.put("planned", planned);
        json.put("at", at.truncatedTo(ChronoUnit.SECONDS).toString());
        json.putAll(origin.toJson());
        json.put("seconds", seconds);
        json.put("parameters", definition.parameters());
        json.putAll(result.toJson());
        return json;
    }
}

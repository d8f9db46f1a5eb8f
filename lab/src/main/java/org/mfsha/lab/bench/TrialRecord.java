package org.mfsha.lab.bench;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import org.mfsha.lab.control.JsonFields;

/**
 * Holds one line of a cell's file.
 *
 * @param planned the number of results that complete the series; the cell may have another number today
 * @param renewal the selection of cells for which {@code NEW=1} started the series; otherwise empty
 * @param seconds the duration of the trial, including the set-up that it needed
 */
record TrialRecord(
        int series, int trial, int planned, String renewal, Instant at, Origin origin, double seconds, Result result) {
    /** Reads a record. Throws {@link IllegalArgumentException} if it lacks a number or a valid outcome. */
    static TrialRecord of(JsonFields json) {
        if (json.number("series") < 1 || json.number("trial") < 1 || json.number("planned") < 1) {
            throw new IllegalArgumentException("series, trial and planned must be at least 1");
        }
        return new TrialRecord(
                (int) json.number("series"),
                (int) json.number("trial"),
                (int) json.number("planned"),
                json.text("renewal").orElse(""),
                Instant.ofEpochMilli(json.instant("at")),
                Origin.of(json),
                json.decimal("seconds").orElse(0.0),
                Result.of(json));
    }

    Map<String, Object> toJson(Cell cell) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("cell", cell.name());
        json.put("kind", cell.kind());
        json.put("series", series);
        json.put("trial", trial);
        json.put("planned", planned);
        if (!renewal.isEmpty()) {
            json.put("renewal", renewal);
        }
        json.put("at", at.truncatedTo(ChronoUnit.SECONDS).toString());
        json.putAll(origin.toJson());
        json.put("seconds", seconds);
        json.put("parameters", cell.parameters());
        json.putAll(result.toJson());
        return json;
    }
}

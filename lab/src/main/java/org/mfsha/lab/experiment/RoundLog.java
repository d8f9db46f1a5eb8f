package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.lab.control.JsonFields;
import org.mfsha.lab.system.Json;

/**
 * Keeps the outcomes of chaos rounds across runs, as JSON Lines. Each round is appended with one write when it ends, so
 * runs may be interrupted, and may share the file.
 */
record RoundLog(Path file) {
    private static final List<String> METRICS =
            List.of("round_ms", "alone_ms", "comparisons", "counter_reads", "rows_committed", "rows_lost");

    /** Appends a round, with the settings of its run. */
    void append(Map<String, Object> settings, RoundResult result) throws IOException {
        Files.createDirectories(file.toAbsolutePath().getParent());
        Files.writeString(
                file,
                Json.toLine(row(settings, result).map()) + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    /** Returns the row that {@link #append} writes. */
    static JsonFields row(Map<String, Object> settings, RoundResult result) {
        Map<String, Object> row = new LinkedHashMap<>(settings);
        row.put("kinds", result.steps());
        row.put("passed", result.violations().isEmpty());
        METRICS.forEach(name -> row.put(name, result.number(name)));
        row.put("permitted", result.metrics().getOrDefault("permitted", Map.of()));
        return JsonFields.of(row);
    }

    /** Returns the rounds that have all of these settings, oldest first. A missing file has none. */
    List<JsonFields> read(Map<String, Object> settings) throws IOException {
        if (!Files.exists(file)) {
            return List.of();
        }
        return Files.readAllLines(file).stream()
                .map(Json::parseObject)
                .filter(row -> row.entrySet().containsAll(settings.entrySet()))
                .map(JsonFields::of)
                .toList();
    }
}

package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.mfsha.lab.load.ErrnoNames;
import org.mfsha.lab.system.Json;

/**
 * Writes the raw data of {@link Losses}, {@link WrongReads} and {@link Soak} as JSON Lines. Each record is appended
 * when it is known, so the file of an interrupted run is valid. Not thread-safe.
 */
final class TakeoverLog {
    private final Path file;

    /** Replaces the file with one that contains only the settings of the run. */
    TakeoverLog(Path file, Map<String, Object> settings) throws IOException {
        this.file = file;
        Files.createDirectories(file.toAbsolutePath().getParent());
        Files.deleteIfExists(file);
        append("settings", settings);
    }

    /**
     * Appends the metrics of a takeover. Lists are reduced to their lengths; {@code summary.json} has their elements.
     */
    void takeover(int number, String kind, RoundResult result) throws IOException {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("number", number);
        fields.put("kind", kind);
        result.metrics().forEach((name, value) -> {
            if (!(value instanceof Collection<?> list)) {
                fields.put(name, value);
            } else if (!name.endsWith("_ms")) {
                fields.put(name, list.size());
            }
        });
        fields.put("violations", result.violations().size());
        append("takeover", fields);
    }

    /** Appends a record of this type. */
    void append(String type, Map<String, ?> fields) throws IOException {
        Map<String, Object> json = new LinkedHashMap<>(Map.of("record", type));
        json.putAll(fields);
        Files.writeString(file, Json.toLine(json) + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Counts error messages by the name of their errno; unrecognized ones are counted as {@code other}. */
    static Map<String, Long> byErrno(List<String> errors) {
        return errors.stream()
                .collect(Collectors.groupingBy(
                        error -> ErrnoNames.in(error).orElse("other"), TreeMap::new, Collectors.counting()));
    }
}

package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.lab.LabException;
import org.mfsha.lab.control.JsonFields;
import org.mfsha.lab.system.Json;
import tools.jackson.core.JacksonException;

/**
 * Stores the trials of all cells in one JSON Lines file, and ensures that they have one {@link Origin}. The only
 * exception are lines marked {@code carried_over}. The report publishes them until all their cells have been measured
 * again, and they are then deleted together, so that no table compares them with new results.
 *
 * <p>Each change replaces the file atomically. The caller must be the only writer. Not thread-safe.
 */
final class ResultFile {
    private final Path file;
    private final List<Line> lines = new ArrayList<>();

    private record Line(String text, TrialRecord trial, boolean carriedOver) {}

    private ResultFile(Path file) {
        this.file = file;
    }

    /**
     * Opens a file, which need not exist, for trials of this origin.
     *
     * @param renew whether trials of another origin are deleted when the first new trial is added
     * @throws LabException if a line is invalid, or has another origin and {@code renew} is false
     */
    static ResultFile open(Path file, Origin origin, boolean renew) throws IOException {
        var results = new ResultFile(file);
        List<String> texts = Files.exists(file) ? Files.readAllLines(file) : List.of();
        for (int index = 0; index < texts.size(); index++) {
            Line line = parse(texts.get(index), file + ":" + (index + 1));
            String other = line.trial().origin().describe();
            if (line.carriedOver() || other.equals(origin.describe())) {
                results.lines.add(line);
            } else if (!renew) {
                throw new LabException(file + " has results of " + other + ", but this is " + origin.describe()
                        + "; to delete them and measure all cells again, run `make bench NEW=1`");
            }
        }
        return results;
    }

    private static Line parse(String text, String location) throws LabException {
        try {
            JsonFields json = JsonFields.of(Json.parseObject(text));
            return new Line(text, TrialRecord.of(json), json.flag("carried_over"));
        } catch (JacksonException | IllegalArgumentException | DateTimeException invalid) {
            throw new LabException(
                    location + ": invalid record; correct or delete this line: " + invalid.getMessage(), invalid);
        }
    }

    /** Returns the trials of the current origin, oldest first. */
    List<TrialRecord> trials() {
        return lines.stream()
                .filter(line -> !line.carriedOver())
                .map(Line::trial)
                .toList();
    }

    /** Adds a trial of a cell. */
    void add(Cell cell, TrialRecord trial) throws IOException {
        lines.add(new Line(Json.toLine(trial.toJson(cell)), trial, false));
        if (lines.stream().filter(Line::carriedOver).allMatch(line -> isComplete(line.trial()))) {
            lines.removeIf(Line::carriedOver);
        }
        Files.createDirectories(file.toAbsolutePath().getParent());
        Path temporary = file.resolveSibling("." + file.getFileName() + ".new");
        Files.write(
                temporary,
                lines.stream().map(Line::text).toList(),
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.SYNC);
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Returns whether the cell of an earlier trial has all its new results. */
    private boolean isComplete(TrialRecord earlier) {
        List<TrialRecord> results = trials().stream()
                .filter(trial ->
                        trial.cell().equals(earlier.cell()) && trial.result().counts())
                .toList();
        return !results.isEmpty() && results.size() >= results.getLast().planned();
    }
}

package org.mfsha.lab.experiment;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.mfsha.lab.control.JsonFields;

/** Records the rounds of one chaos run, and relates them to earlier runs. Not thread-safe. */
final class ChaosRecords {
    private final RoundLog log;
    private final Map<String, Object> shared;
    private final Map<String, Object> controlSettings;
    private final Map<String, Object> settings = new TreeMap<>();
    private final List<JsonFields> rounds = new ArrayList<>();

    /**
     * Prepares the records.
     *
     * @param shared the settings that earlier rounds must have to count for the {@link #coverage}
     * @param controlSettings see {@link Control#settings}
     * @param details further settings, which are only recorded
     */
    ChaosRecords(
            RoundLog log, Map<String, Object> shared, Map<String, Object> controlSettings, Map<String, ?> details) {
        this.log = log;
        this.shared = shared;
        this.controlSettings = controlSettings;
        settings.putAll(shared);
        settings.putAll(controlSettings);
        settings.putAll(details);
    }

    /** Appends a round of this run to the log. */
    void add(RoundResult result) throws IOException {
        log.append(settings, result);
        rounds.add(RoundLog.row(settings, result));
    }

    /** Reads the current coverage, including the rounds of runs that are still in progress. */
    Coverage coverage() throws IOException {
        return new Coverage(log.read(shared));
    }

    /** The result of a comparison with the control: lines for the terminal, and the reasons to fail the run. */
    record Comparison(List<String> lines, List<String> failures) {}

    /**
     * Compares this run with the control.
     *
     * @param withEarlierRuns whether the run is a piece of a longer one, whose rounds are compared together
     */
    Comparison compareWithControl(boolean withEarlierRuns) throws IOException {
        Map<String, Object> comparable = new TreeMap<>(shared);
        comparable.putAll(controlSettings);
        List<JsonFields> run = withEarlierRuns ? log.read(comparable) : rounds;
        Control control = Control.read(controlSettings);
        String remedy = " Repeat the run with --plain, which adds its rounds to " + Control.LOG.file() + ".";
        if (control.rounds().isEmpty()) {
            return new Comparison(List.of(), List.of("There is no control for " + controlSettings + "." + remedy));
        }
        List<String> lines = new ArrayList<>(control.describe(run));
        if (!control.isAsLargeAs(run)) {
            lines.add("The control is smaller than this run, so it shows only a large excess." + remedy);
        }
        return new Comparison(lines, control.excesses(run));
    }
}

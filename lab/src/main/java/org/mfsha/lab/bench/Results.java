package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.lab.bench.Plan.Case;
import org.mfsha.lab.bench.Plan.Trial;
import org.mfsha.lab.control.JsonFields;
import tools.jackson.jr.ob.JSON;

/**
 * Holds all measurements of {@code results.json} or {@code recovery.json}, which {@code bin/bench-report} renders.
 * Immutable.
 *
 * @param settings the machine, versions and settings, as named text values
 * @param faults the results of the fault trials, oldest first
 * @param overhead the overhead results, one entry per kind of replica and run
 */
record Results(Map<String, String> settings, List<JsonFields> faults, List<JsonFields> overhead) {
    /**
     * The outcome of a trial that could not be completed. Such a trial is not evidence about the tool, and is repeated.
     */
    static final String BROKEN = "BROKEN";

    private static final double TYPICAL_SECONDS = 20;
    private static final double SECONDS_PER_FILE = 5e-6;

    /** Returns a data set without measurements. */
    static Results empty(Map<String, String> settings) {
        return new Results(settings, List.of(), List.of());
    }

    /** Returns a copy that includes the results of a trial, replacing any earlier results of that trial. */
    Results with(Trial trial, List<Map<String, Object>> entries) {
        boolean isOverhead = trial.fault() == Case.COSTS;
        List<JsonFields> all = new ArrayList<>(isOverhead ? this.overhead : faults);
        all.removeIf(earlier -> isResultOf(trial, earlier));
        for (Map<String, Object> entry : entries) {
            Map<String, Object> labeled = new LinkedHashMap<>();
            labeled.put("run", trial.run());
            if (!isOverhead) {
                labeled.put("tool", Plan.id(trial.tool()));
                labeled.put("case", Plan.id(trial.fault()));
                labeled.put("inodes", trial.inodes());
                labeled.put("chunkservers", trial.chunkservers());
                labeled.put("mounts", trial.mounts());
            }
            labeled.putAll(entry);
            all.add(new JsonFields(labeled));
        }
        return isOverhead ? new Results(settings, faults, all) : new Results(settings, all, this.overhead);
    }

    private static boolean isResultOf(Trial trial, JsonFields entry) {
        return entry.number("run") == trial.run() && hasSameParameters(trial, entry);
    }

    /** Returns whether the entry has the trial's parameters, ignoring the run number. */
    private static boolean hasSameParameters(Trial trial, JsonFields entry) {
        String kind = Plan.id(trial.tool()) + Plan.id(trial.fault()) + trial.inodes();
        return trial.fault() == Case.COSTS
                || (kind.equals(entry.map().get("tool") + "" + entry.map().get("case") + entry.number("inodes"))
                        && entry.number("chunkservers") == trial.chunkservers()
                        && entry.number("mounts") == trial.mounts());
    }

    /** Returns the entries of all completed trials with the same parameters. */
    private Stream<JsonFields> completedWithSameParameters(Trial trial) {
        return (trial.fault() == Case.COSTS ? overhead : faults)
                .stream()
                        .filter(entry -> hasSameParameters(trial, entry)
                                && !BROKEN.equals(entry.map().get("outcome")));
    }

    /** Returns whether the trial has been completed. */
    boolean hasResult(Trial trial) {
        return completedWithSameParameters(trial).anyMatch(entry -> isResultOf(trial, entry));
    }

    /** Returns how long a trial with the same parameters took in another run. */
    Optional<Double> seconds(Trial trial) {
        return completedWithSameParameters(trial).findFirst().flatMap(entry -> entry.decimal("seconds"));
    }

    /** Returns the trials that have no result yet. */
    List<Trial> remaining(List<Trial> trials) {
        return trials.stream().filter(trial -> !hasResult(trial)).toList();
    }

    /** Estimates how long the remaining trials will take, from earlier runs where possible. */
    double remainingSeconds(List<Trial> trials) {
        return remaining(trials).stream()
                .mapToDouble(trial -> seconds(trial).orElse(TYPICAL_SECONDS + trial.inodes() * SECONDS_PER_FILE))
                .sum();
    }

    /** Reads a result file. Returns empty if it does not exist. */
    static Optional<Results> read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        JsonFields fields = JsonFields.of(JSON.std.mapFrom(Files.readString(file)));
        Map<String, String> settings = new LinkedHashMap<>();
        fields.object("about").map().forEach((key, value) -> settings.put(String.valueOf(key), String.valueOf(value)));
        return Optional.of(new Results(settings, fields.objects("faults"), fields.objects("costs")));
    }

    Map<String, Object> toJson() {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("about", settings);
        json.put("faults", faults.stream().map(JsonFields::map).toList());
        json.put("costs", overhead.stream().map(JsonFields::map).toList());
        return json;
    }
}

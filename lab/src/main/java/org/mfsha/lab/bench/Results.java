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
import org.mfsha.lab.control.Fields;
import tools.jackson.jr.ob.JSON;

/**
 * {@code results.json} or {@code recovery.json}: all measurements so far, rendered by {@code bin/bench-report}. Immutable.
 *
 * @param about machine, versions and settings, in words by name
 * @param faults what came of faults, oldest first
 * @param costs the price of being there, an entry for each copy of the metadata in each run
 */
record Results(Map<String, String> about, List<Fields> faults, List<Fields> costs) {
    /** The outcome of a trial that could not be made to its end; it says nothing about the tool, and is made again. */
    static final String BROKEN = "BROKEN";

    private static final double TYPICAL_SECONDS = 20;
    private static final double SECONDS_PER_FILE = 5e-6;

    /** Nothing measured yet. */
    static Results begin(Map<String, String> about) {
        return new Results(about, List.of(), List.of());
    }

    /** The same with what came of a trial; earlier results of it are replaced. */
    Results with(Trial trial, List<Map<String, Object>> entries) {
        boolean costs = trial.fault() == Case.COSTS;
        List<Fields> all = new ArrayList<>(costs ? this.costs : faults);
        all.removeIf(earlier -> isOf(trial, earlier));
        for (Map<String, Object> entry : entries) {
            Map<String, Object> named = new LinkedHashMap<>();
            named.put("run", trial.run());
            if (!costs) {
                named.put("tool", Plan.id(trial.tool()));
                named.put("case", Plan.id(trial.fault()));
                named.put("inodes", trial.inodes());
                named.put("chunkservers", trial.chunkservers());
                named.put("mounts", trial.mounts());
            }
            named.putAll(entry);
            all.add(new Fields(named));
        }
        return costs ? new Results(about, faults, all) : new Results(about, all, this.costs);
    }

    private static boolean isOf(Trial trial, Fields entry) {
        return entry.number("run") == trial.run() && isLike(trial, entry);
    }

    /** In whatever run. */
    private static boolean isLike(Trial trial, Fields entry) {
        String kind = Plan.id(trial.tool()) + Plan.id(trial.fault()) + trial.inodes();
        return trial.fault() == Case.COSTS
                || (kind.equals(entry.map().get("tool") + "" + entry.map().get("case") + entry.number("inodes"))
                        && entry.number("chunkservers") == trial.chunkservers()
                        && entry.number("mounts") == trial.mounts());
    }

    /** What is known of such trials that came to their end. */
    private Stream<Fields> like(Trial trial) {
        return (trial.fault() == Case.COSTS ? costs : faults)
                .stream()
                        .filter(entry -> isLike(trial, entry)
                                && !BROKEN.equals(entry.map().get("outcome")));
    }

    /** Whether a trial has been made to its end. */
    boolean has(Trial trial) {
        return like(trial).anyMatch(entry -> isOf(trial, entry));
    }

    /** How long the same took in another run. */
    Optional<Double> seconds(Trial trial) {
        return like(trial).findFirst().flatMap(entry -> entry.decimal("seconds"));
    }

    /** Returns the trials that have no result yet. */
    List<Trial> remaining(List<Trial> trials) {
        return trials.stream().filter(trial -> !has(trial)).toList();
    }

    /** Estimates how long the remaining trials will take, from earlier runs where possible. */
    double remainingSeconds(List<Trial> trials) {
        return remaining(trials).stream()
                .mapToDouble(trial -> seconds(trial).orElse(TYPICAL_SECONDS + trial.inodes() * SECONDS_PER_FILE))
                .sum();
    }

    /** Reads a file; empty if there is none. */
    static Optional<Results> read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        Fields fields = Fields.of(JSON.std.mapFrom(Files.readString(file)));
        Map<String, String> about = new LinkedHashMap<>();
        fields.object("about").map().forEach((key, value) -> about.put(String.valueOf(key), String.valueOf(value)));
        return Optional.of(new Results(about, fields.objects("faults"), fields.objects("costs")));
    }

    Map<String, Object> toJson() {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("about", about);
        json.put("faults", faults.stream().map(Fields::map).toList());
        json.put("costs", costs.stream().map(Fields::map).toList());
        return json;
    }
}

package org.mfsha.lab.bench;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.lab.bench.Plan.Case;
import org.mfsha.lab.bench.Plan.Tool;
import org.mfsha.lab.bench.Plan.Trial;

/** Builds benchmark results for tests. */
final class SampleResults {
    static final Results NONE = Results.empty(Map.of("kernel", "6.18"));

    private SampleResults() {}

    /** Adds a fault trial in which the applications recovered after the given stalls and no operation was lost. */
    static Results fault(Results before, Tool tool, Case fault, long metadataMillis, long dataMillis) {
        return fault(before, new Trial(1, tool, fault, Plan.SMALL), metadataMillis, dataMillis, 0, 5);
    }

    /**
     * Adds a recovered fault trial with the given number of lost operations and the given time from opening the gate
     * until mfsmaster listens.
     */
    static Results fault(
            Results before, Trial trial, long metadataMillis, long dataMillis, long missing, long gateMillis) {
        Map<String, Object> entry = entry("RECOVERED", 40_000, metadataMillis, dataMillis, true);
        entry.put("missing", missing);
        entry.put("listening_ms", metadataMillis - 20);
        entry.put("phases_micros", Map.of("open-gate-to-listening", gateMillis * 1000));
        return before.with(trial, List.of(entry));
    }

    /** Adds a fault trial in which the fault was not detected, so no takeover occurred. */
    static Results undetected(Results before, Trial trial) {
        return before.with(trial, List.of(entry("NOT_NOTICED", 20_000, 20_000, 20_000, false)));
    }

    private static Map<String, Object> entry(
            String outcome, long timeoutMillis, long metadataMillis, long dataMillis, boolean ended) {
        Map<String, Object> entry = new LinkedHashMap<>();
        entry.put("outcome", outcome);
        entry.put("limit_ms", timeoutMillis);
        entry.put("metadata_stall", Map.of("millis", metadataMillis, "ended", ended));
        entry.put("data_stall", Map.of("millis", dataMillis, "ended", ended));
        entry.put("worst_operation_ms", dataMillis);
        entry.put("acknowledged", 10_000);
        entry.put("io_errors", 0);
        entry.put("hanging", 0);
        entry.put("phases_micros", Map.of());
        entry.put("resident_kib", Map.of("m1 mfsmaster", 50_000));
        entry.put("seconds", 25.5);
        return entry;
    }

    /** Adds an overhead trial with the throughput of a standalone master and of a master with mfsha. */
    static Results overhead(Results before, int run, double standalone, double mfsha, double lagP99Millis) {
        Map<String, Object> lag = Map.of("median_ms", 0.5, "p99_ms", lagP99Millis, "worst_ms", 50, "writes", 1000);
        return before.with(
                new Trial(run, Tool.MFSHA, Case.COSTS, Plan.SMALL),
                List.of(
                        Map.of("replica", "none", "loads", loads(standalone, Map.of()), "seconds", 40),
                        Map.of("replica", "mfsha", "loads", loads(mfsha, Map.of("lag", lag)), "seconds", 40)));
    }

    /** Returns the results of one run with the given throughput for each setup. */
    static Results throughputs(Map<String, Double> operationsPerSecond) {
        return NONE.with(
                new Trial(1, Tool.MFSHA, Case.COSTS, Plan.SMALL),
                operationsPerSecond.entrySet().stream()
                        .map(each -> Map.<String, Object>of(
                                "replica", each.getKey(), "loads", loads(each.getValue(), Map.of()), "seconds", 40))
                        .toList());
    }

    /** Returns results with the given CPU usage of two idle agents, in thousandths of a CPU. */
    static Results idle(int leaderMilli, int standbyMilli) {
        Map<String, Object> idle = new LinkedHashMap<>();
        idle.put("threads", 0);
        idle.put("operations_per_second", List.of());
        idle.put("cpu_milli", Map.of("m1 agent", leaderMilli, "m1 mfsmaster", 900, "m2 agent", standbyMilli));
        idle.put("resident_kib", Map.of());
        return NONE.with(
                new Trial(1, Tool.MFSHA, Case.COSTS, Plan.SMALL),
                List.of(Map.of("replica", "mfsha", "loads", List.of(idle), "seconds", 40)));
    }

    private static List<Map<String, Object>> loads(double operationsPerSecond, Map<String, Object> extraFields) {
        return List.of(1, 4).stream()
                .map(threads -> {
                    Map<String, Object> load = new LinkedHashMap<>(extraFields);
                    load.put("threads", threads);
                    load.put("operations_per_second", List.of(operationsPerSecond));
                    load.put("cpu_milli", Map.of("m1 mfsmaster", 80));
                    load.put("resident_kib", Map.of("m1 mfsmaster", 91_000));
                    return load;
                })
                .toList();
    }
}

package org.mfsha.lab.bench;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.mfsha.lab.Installation;

/**
 * Selects the trials of the benchmark under full load.
 *
 * @param runs the number of runs of each trial
 * @param tools the tools to compare
 * @param cases the faults to inject
 * @param sizes the metadata sizes, in inodes
 * @param includeHuge whether host loss is also measured for mfsha with ten million inodes
 * @param includeOverhead whether the overhead is measured
 */
record Plan(
        int runs, List<Tool> tools, List<Case> cases, List<Long> sizes, boolean includeHuge, boolean includeOverhead) {
    /** A size at which the amount of metadata is negligible. */
    static final long SMALL = 10_000;

    static final long LARGE = 2_000_000;
    static final long HUGE = 10_000_000;

    /** A failover tool to compare. */
    enum Tool {
        /** ucarp with metaloggers and scripts. */
        HOW_TO,
        /** keepalived with metaloggers and scripts. */
        KEEPALIVED,
        /** mfsha with ucarp as its external failover manager. */
        MFSHA_UCARP,
        /** mfsha with its built-in election. */
        MFSHA
    }

    /** The fault that a trial injects on the leader. */
    enum Case {
        HOST_LOSS,
        MASTER_KILLED,
        MASTER_HUNG,
        HANDOVER,
        /** No fault: the trial measures the overhead. */
        COSTS
    }

    /**
     * One measurement of one tool.
     *
     * @param run the number of the run, starting at 1
     * @param inodes the number of generated files
     */
    record Trial(int run, Tool tool, Case fault, long inodes, int chunkservers, int mounts) {
        /** Creates a trial with two chunkservers and two mounts. */
        Trial(int run, Tool tool, Case fault, long inodes) {
            this(run, tool, fault, inodes, 2, 2);
        }

        /** Returns the name used in progress output and for log directories. */
        @Override
        public String toString() {
            return id(fault) + "-" + inodes + "-" + chunkservers + "cs-" + mounts + "mnt-" + id(tool) + "-" + run;
        }
    }

    /** Returns the name of a tool or case as used in result files and options. */
    static String id(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the plan that covers all tools, faults and sizes. */
    static Plan full(int runs) {
        List<Case> faults = List.of(Case.HOST_LOSS, Case.MASTER_KILLED, Case.MASTER_HUNG, Case.HANDOVER);
        return new Plan(runs, Arrays.asList(Tool.values()), faults, List.of(SMALL, LARGE), true, true);
    }

    /** Returns a plan that takes a few minutes, for testing the benchmark itself. */
    static Plan quick() {
        List<Case> faults = List.of(Case.HOST_LOSS, Case.HANDOVER);
        return new Plan(1, List.of(Tool.HOW_TO, Tool.MFSHA), faults, List.of(SMALL), false, true);
    }

    /** Returns a plan that measures only the overhead of mfsha. */
    static Plan overheadOnly(int runs) {
        return new Plan(runs, List.of(Tool.MFSHA), List.of(), List.of(SMALL), false, true);
    }

    /**
     * Returns all trials in execution order. The tools alternate, and each run starts with a different tool.
     */
    List<Trial> trials() {
        List<Trial> trials = new ArrayList<>();
        for (int run = 1; run <= runs; run++) {
            List<Tool> order = new ArrayList<>(tools);
            Collections.rotate(order, 1 - run);
            for (long size : sizes) {
                for (Case fault : cases) {
                    for (Tool tool : order) {
                        trials.add(new Trial(run, tool, fault, size));
                    }
                }
            }
            if (includeOverhead) {
                trials.add(new Trial(run, Tool.MFSHA, Case.COSTS, SMALL));
            }
            if (includeHuge && tools.contains(Tool.MFSHA)) {
                trials.add(new Trial(run, Tool.MFSHA, Case.HOST_LOSS, HUGE));
            }
        }
        return trials;
    }

    /** Returns the plan as named text values for the settings in the result file. */
    Map<String, String> describe() {
        Map<String, String> settings = new LinkedHashMap<>();
        settings.put("runs", Integer.toString(runs));
        settings.put("tools", String.join(" ", tools.stream().map(Plan::id).toList()));
        settings.put("cases", String.join(" ", cases.stream().map(Plan::id).toList()));
        settings.put(
                "inodes",
                String.join(" ", sizes.stream().map(String::valueOf).toList()) + (includeHuge ? " " + HUGE : ""));
        settings.put("registered chunk copies per file", Integer.toString(Installation.COPIES));
        return settings;
    }
}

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
 * What is measured.
 *
 * @param runs how often
 * @param tools who is compared
 * @param cases what happens to them
 * @param sizes how much metadata there is, in inodes
 * @param huge whether the loss of a host is also measured for mfsha at ten million inodes
 * @param costs whether the price of being there is measured
 */
record Plan(int runs, List<Tool> tools, List<Case> cases, List<Long> sizes, boolean huge, boolean costs) {
    /** Next to nothing. */
    static final long SMALL = 10_000;

    static final long LARGE = 2_000_000;
    static final long HUGE = 10_000_000;

    /** What is compared. */
    enum Tool {
        /** ucarp, metaloggers, scripts. */
        HOW_TO,
        /** keepalived, metaloggers, scripts. */
        KEEPALIVED,
        /** mfsha with ucarp as its elector. */
        MFSHA_UCARP,
        /** mfsha with its own election. */
        MFSHA;

        /**
         * Whether it is made to notice this. ucarp alone watches hosts, and keepalived's usual check looks for a process.
         * That nothing happens otherwise is measured too, but once is enough.
         */
        boolean watchesFor(Case fault) {
            return switch (this) {
                case HOW_TO -> fault == Case.HOST_LOSS || fault == Case.HANDOVER;
                case KEEPALIVED -> fault != Case.MASTER_HUNG;
                case MFSHA_UCARP, MFSHA -> true;
            };
        }
    }

    /** What happens to the leading master. */
    enum Case {
        HOST_LOSS,
        MASTER_KILLED,
        MASTER_HUNG,
        HANDOVER,
        /** Nothing: the price of being there is measured. */
        COSTS
    }

    /**
     * One measurement.
     *
     * @param run which repetition, counted from 1
     * @param inodes the number of generated files
     */
    record Trial(int run, Tool tool, Case fault, long inodes, int chunkservers, int mounts) {
        /** Creates a trial with two chunkservers and two mounts. */
        Trial(int run, Tool tool, Case fault, long inodes) {
            this(run, tool, fault, inodes, 2, 2);
        }

        /** Its name in logs and for people. */
        @Override
        public String toString() {
            return id(fault) + "-" + inodes + "-" + chunkservers + "cs-" + mounts + "mnt-" + id(tool) + "-" + run;
        }
    }

    /** The name of a tool or case in files and options. */
    static String id(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Everything. */
    static Plan full(int runs) {
        List<Case> faults = List.of(Case.HOST_LOSS, Case.MASTER_KILLED, Case.MASTER_HUNG, Case.HANDOVER);
        return new Plan(runs, Arrays.asList(Tool.values()), faults, List.of(SMALL, LARGE), true, true);
    }

    /** A few minutes: is all well with the measurement itself? */
    static Plan quick() {
        List<Case> faults = List.of(Case.HOST_LOSS, Case.HANDOVER);
        return new Plan(1, List.of(Tool.HOW_TO, Tool.MFSHA), faults, List.of(SMALL), false, true);
    }

    /** What it costs to have mfsha, and nothing else. */
    static Plan costs(int runs) {
        return new Plan(runs, List.of(Tool.MFSHA), List.of(), List.of(SMALL), false, true);
    }

    /**
     * All trials in their order. Tools alternate, and each run begins with another one. What a tool is not made to notice
     * is part of the first run only.
     */
    List<Trial> trials() {
        List<Trial> trials = new ArrayList<>();
        for (int run = 1; run <= runs; run++) {
            List<Tool> order = new ArrayList<>(tools);
            Collections.rotate(order, 1 - run);
            for (long size : sizes) {
                for (Case fault : cases) {
                    for (Tool tool : order) {
                        if (run == 1 || tool.watchesFor(fault)) {
                            trials.add(new Trial(run, tool, fault, size));
                        }
                    }
                }
            }
            if (costs) {
                trials.add(new Trial(run, Tool.MFSHA, Case.COSTS, SMALL));
            }
            if (huge && tools.contains(Tool.MFSHA)) {
                trials.add(new Trial(run, Tool.MFSHA, Case.HOST_LOSS, HUGE));
            }
        }
        return trials;
    }

    /** In words, for the settings in the results. */
    Map<String, String> about() {
        Map<String, String> about = new LinkedHashMap<>();
        about.put("runs", Integer.toString(runs));
        about.put("tools", String.join(" ", tools.stream().map(Plan::id).toList()));
        about.put("cases", String.join(" ", cases.stream().map(Plan::id).toList()));
        about.put("inodes", String.join(" ", sizes.stream().map(String::valueOf).toList()) + (huge ? " " + HUGE : ""));
        about.put("registered chunk copies per file", Integer.toString(Installation.COPIES));
        return about;
    }
}

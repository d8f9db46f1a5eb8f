package org.mfsha.lab.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.lab.bench.Plan.Case;
import org.mfsha.lab.bench.Plan.Tool;
import org.mfsha.lab.bench.Plan.Trial;

/**
 * Selects the trials of the recovery benchmark. An empty list selects the default.
 *
 * @param runs the number of trials for each combination of size, tool and fault
 * @param tools default: mfsha, and the scripted ucarp and keepalived setups
 * @param cases default: host loss; for mfsha also switchover and process kill
 * @param sizes default: see {@link #defaultSizes}. Unless both sizes and tools are given, only mfsha runs with more chunkservers or mounts than {@link #SMALL} has
 * @param memoryMebibytes the machine's total memory, which limits the default sizes
 */
record RecoveryPlan(int runs, List<Tool> tools, List<Case> cases, List<Size> sizes, long memoryMebibytes) {
    static final Size SMALL = Size.parse("20000");
    static final Size MEDIUM = Size.parse("1000000");
    static final Size PRODUCTION = Size.parse("10000000");

    private static final int MANY_CHUNKSERVERS = 16;
    private static final int MANY_MOUNTS = 50;
    private static final long FILES_STEP = 5_000_000;

    /**
     * Describes the size of a cluster.
     *
     * @param files generated files, each with one chunk in two copies
     */
    record Size(long files, int chunkservers, int mounts) {
        /** Parses {@code FILES[/CHUNKSERVERS[/MOUNTS]]}. The default is four chunkservers and two mounts. */
        static Size parse(String text) {
            Matcher parts = Pattern.compile("([1-9]\\d{0,9})(?:/([1-9]\\d{0,2})(?:/([1-9]\\d{0,2}))?)?")
                    .matcher(text);
            if (!parts.matches()) {
                throw new IllegalArgumentException("expected FILES[/CHUNKSERVERS[/MOUNTS]], such as 1000000/4/2");
            }
            return new Size(
                    Long.parseLong(parts.group(1)),
                    parts.group(2) == null ? 4 : Integer.parseInt(parts.group(2)),
                    parts.group(3) == null ? 2 : Integer.parseInt(parts.group(3)));
        }

        /**
         * Estimates the memory needed by two masters, the chunkservers and the mounts. Based on their resident sizes
         * with MooseFS 4.59.2 (770 MiB per million files), plus a margin.
         */
        long mebibytes() {
            return 2048 + files * 900 / 1_000_000 + chunkservers * 170L + mounts * 30L;
        }
    }

    /**
     * Returns 20,000 files, 1 million, 10 million, 10 million with 16 chunkservers, 10 million with 50 mounts, and the largest multiple of
     * five million. Sizes that do not fit into memory are omitted.
     */
    List<Size> defaultSizes() {
        Size largest = PRODUCTION;
        while (fits(withMoreFiles(largest))) {
            largest = withMoreFiles(largest);
        }
        return List.of(
                        SMALL,
                        MEDIUM,
                        PRODUCTION,
                        new Size(PRODUCTION.files(), MANY_CHUNKSERVERS, PRODUCTION.mounts()),
                        new Size(PRODUCTION.files(), PRODUCTION.chunkservers(), MANY_MOUNTS),
                        largest)
                .stream()
                .distinct()
                .filter(this::fits)
                .toList();
    }

    private static Size withMoreFiles(Size size) {
        return new Size(size.files() + FILES_STEP, size.chunkservers(), size.mounts());
    }

    private boolean fits(Size size) {
        return size.mebibytes() <= memoryMebibytes;
    }

    /** Returns the trials in execution order. Trials that can share a cluster are adjacent, and their faults alternate. */
    List<Trial> trials() {
        boolean everyCombination = !tools.isEmpty() && !sizes.isEmpty();

        List<Trial> trials = new ArrayList<>();
        for (Tool tool : tools.isEmpty() ? List.of(Tool.MFSHA, Tool.HOW_TO, Tool.KEEPALIVED) : tools) {
            for (Size size : sizes.isEmpty() ? defaultSizes() : sizes) {
                boolean isLarger = size.chunkservers() > SMALL.chunkservers() || size.mounts() > SMALL.mounts();
                if (tool != Tool.MFSHA && isLarger && !everyCombination) {
                    continue;
                }
                for (int run = 1; run <= runs; run++) {
                    for (Case fault : faultsFor(tool)) {
                        if (fault != Case.COSTS) {
                            trials.add(new Trial(run, tool, fault, size.files(), size.chunkservers(), size.mounts()));
                        }
                    }
                }
            }
        }
        return trials;
    }

    private List<Case> faultsFor(Tool tool) {
        if (!cases.isEmpty()) {
            return cases;
        }
        return tool == Tool.MFSHA
                ? List.of(Case.HOST_LOSS, Case.HANDOVER, Case.MASTER_KILLED)
                : List.of(Case.HOST_LOSS);
    }
}

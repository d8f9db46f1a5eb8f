package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/**
 * The resources that one agent holds at one point in time. They are read from outside, with {@code /proc} and the JDK's
 * {@code jcmd}.
 *
 * @param pid the agent's process, which shows whether it was restarted between two measurements
 */
record AgentResources(long pid, Map<Kind, Long> amounts) {
    /** A resource, with the growth that is not yet a leak. One leaked thread or file per takeover exceeds it. */
    enum Kind {
        /**
         * All resident memory. It also has garbage, which varies by 10 MiB, and compiled code. The JVM compiles a
         * method after about 200 calls, so the code of a takeover is still being compiled at the end of the test.
         */
        RESIDENT_KIB(16_384),
        /**
         * The anonymous memory outside the Java heap and the compiled code, such as stacks and native buffers.
         * Unchanged pages of mapped files do not count, because the kernel drops and reloads them at any time.
         */
        NATIVE_KIB(2048),
        /** The objects that survive a full garbage collection, without the {@link #EXPECTED_ROWS}. */
        LIVE_HEAP_KIB(256),
        /** Includes virtual threads. */
        THREADS(2),
        DESCRIPTORS(2),
        /** The files in {@code DATA_PATH}, except for the {@link #GROWING_DIRECTORIES}. */
        FILES(2),
        /** The rows of the history in the heap. The agent keeps up to 1,000, and its HTTP snapshot has copies. */
        HISTORY_ROWS(Long.MAX_VALUE, 2_100),
        /** The files in the directory {@code lost}. The soak test loses no confirmed change, so 20 lists remain. */
        LOST_FILES(Long.MAX_VALUE, 20);

        private final long tolerance;

        /** The amount that must not be exceeded, however it has grown. */
        private final long limit;

        Kind(long tolerance) {
            this(tolerance, Long.MAX_VALUE);
        }

        Kind(long tolerance, long limit) {
            this.tolerance = tolerance;
            this.limit = limit;
        }
    }

    private static final String HISTORY_ROW = "org.mfsha.node.status.TakeoverRecord";

    /**
     * The tables that grow in a soak test: the class of a row, and the bytes that one row retains. These are the
     * {@link Kind#HISTORY_ROWS}, the master's sessions, and the last 4,096 ends of writes. Each verification leaves
     * sessions behind, because a new mfsmaster deletes none in its first two minutes (sessions.c, 4.59.2).
     */
    private static final Map<String, Integer> EXPECTED_ROWS = Map.of(
            HISTORY_ROW,
            2_000,
            "org.mfsha.moosefs.takeover.clients.SessionTracker$Session",
            1_000,
            "org.mfsha.moosefs.takeover.commands.ChunkLockTracker$WriteEnd",
            128);

    /** The archive keeps the metadata of 30 days. The other directory has the {@link Kind#LOST_FILES}. */
    private static final Set<String> GROWING_DIRECTORIES = Set.of("archive", "lost");

    private static final Pattern HISTOGRAM_ROW =
            Pattern.compile("(?m)^ *\\d+: +(?<objects>\\d+) +(?<bytes>\\d+) +(?<class>\\S+)");

    private static final Pattern HEAP_ADDRESS = Pattern.compile("0x(\\p{XDigit}+)");

    /** Matches a mapping in /proc/PID/smaps, up to its anonymous memory (proc_pid_smaps(5)). */
    private static final Pattern MAPPING = Pattern.compile(
            "(?ms)^(?<start>\\p{XDigit}+)-\\p{XDigit}+ (?<permissions>\\S+) .*?^Anonymous: +(?<kib>\\d+) kB");

    /** The least number of measurements that {@link #growth} accepts. */
    static final int MIN_MEASUREMENTS = 4;

    /** Measures the agent of a host. This makes it collect all garbage, and return free memory to the kernel. */
    static AgentResources of(Lab lab, Host host) throws IOException, InterruptedException {
        List<HostProcess> agents = lab.processes(host.name(), ProcessSelector.AGENT);
        if (agents.size() != 1) {
            throw new IOException(host.name() + " runs " + agents.size() + " agents instead of one");
        }
        long pid = agents.getFirst().pid();
        Map<Kind, Long> amounts = new TreeMap<>();
        String histogram = jcmd(pid, "GC.class_histogram");
        amounts.put(Kind.LIVE_HEAP_KIB, liveHeapKib(histogram));
        amounts.put(Kind.HISTORY_ROWS, historyRows(histogram));
        amounts.put(Kind.RESIDENT_KIB, agents.getFirst().residentKib());
        jcmd(pid, "System.trim_native_heap"); // malloc keeps what the compiler and the histogram have freed.
        String heap = jcmd(pid, "GC.heap_info");
        amounts.put(Kind.NATIVE_KIB, nativeKib(Files.readString(Path.of("/proc/" + pid + "/smaps")), heap));
        amounts.put(Kind.THREADS, threads(pid, host.var("threads.txt")));
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + pid + "/fd"))) {
            amounts.put(Kind.DESCRIPTORS, descriptors.count());
        }
        amounts.put(Kind.FILES, (long) countedFiles(host.var("mfsha")).size());
        long lostEntries = countedFiles(host.var("mfsha").resolve("lost")).size(); // including the directory, if any
        amounts.put(Kind.LOST_FILES, Math.max(0, lostEntries - 1));
        return new AgentResources(pid, amounts);
    }

    /**
     * Describes each resource that has grown in a series of measurements of one agent, or its restart. The first
     * quarter of the series is the warm-up. The second is compared with the last, by their lowest amounts: a leak
     * raises those, while the agent's role and its passing work do not.
     *
     * @param series at least {@link #MIN_MEASUREMENTS}, in order
     */
    static List<String> growth(List<AgentResources> series) {
        if (series.stream().mapToLong(AgentResources::pid).distinct().count() > 1) {
            return List.of("the agent was restarted, which hides any leak");
        }
        List<String> found = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            long early = early(series, kind);
            long late = late(series, kind);
            if (late - early > kind.tolerance || late > kind.limit) {
                found.add(kind + " has grown from " + early + " to " + late);
            }
        }
        return found;
    }

    /** Returns the lowest amount in the second quarter of a series. */
    static long early(List<AgentResources> series, Kind kind) {
        return lowest(series.subList(series.size() / 4, series.size() / 2), kind);
    }

    /** Returns the lowest amount in the last quarter of a series. */
    static long late(List<AgentResources> series, Kind kind) {
        return lowest(series.subList(series.size() - series.size() / 4, series.size()), kind);
    }

    private static long lowest(List<AgentResources> series, Kind kind) {
        return series.stream()
                .mapToLong(each -> each.amounts.getOrDefault(kind, 0L))
                .min()
                .orElseThrow();
    }

    /** Returns the number of takeover records in a histogram of jcmd. */
    static long historyRows(String histogram) {
        return HISTOGRAM_ROW
                .matcher(histogram)
                .results()
                .filter(row -> row.group("class").equals(HISTORY_ROW))
                .mapToLong(row -> Long.parseLong(row.group("objects")))
                .sum();
    }

    /** Adds up a histogram of jcmd. Fillers are no objects, but gaps that the garbage collector has left. */
    static long liveHeapKib(String histogram) {
        long bytes = 0;
        for (MatchResult row : HISTOGRAM_ROW.matcher(histogram).results().toList()) {
            if (!row.group("class").contains("jdk.internal.vm.Filler")) {
                bytes += Long.parseLong(row.group("bytes"))
                        - Long.parseLong(row.group("objects")) * EXPECTED_ROWS.getOrDefault(row.group("class"), 0);
            }
        }
        if (bytes <= 0) {
            throw new IllegalArgumentException("jcmd has printed no histogram: " + histogram);
        }
        return bytes / 1024;
    }

    /**
     * Adds up the anonymous memory in smaps, except for the Java heap and the compiled code, which is writable and
     * executable.
     *
     * @param heapInfo the output of jcmd's {@code GC.heap_info}, which has the limits of each generation
     */
    static long nativeKib(String smaps, String heapInfo) {
        LongSummaryStatistics heap = HEAP_ADDRESS
                .matcher(heapInfo)
                .results()
                .mapToLong(address -> Long.parseLong(address.group(1), 16))
                .summaryStatistics();
        if (heap.getCount() == 0) {
            throw new IllegalArgumentException("jcmd has printed no addresses of the heap: " + heapInfo);
        }
        long kib = 0;
        for (MatchResult mapping : MAPPING.matcher(smaps).results().toList()) {
            long start = Long.parseUnsignedLong(mapping.group("start"), 16);
            boolean isHeap = start >= heap.getMin() && start < heap.getMax();
            if (!isHeap && !mapping.group("permissions").startsWith("rwx")) {
                kib += Long.parseLong(mapping.group("kib"));
            }
        }
        return kib;
    }

    /** Each thread of a dump starts with a line such as {@code #23 "name" virtual}. */
    private static long threads(long pid, Path dump) throws IOException, InterruptedException {
        jcmd(pid, "Thread.dump_to_file -overwrite " + dump);
        return Files.readAllLines(dump).stream()
                .filter(line -> line.startsWith("#"))
                .count();
    }

    private static String jcmd(long pid, String command) throws IOException, InterruptedException {
        Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
        return Commands.run(List.of(jcmd.toString(), "-J-XX:TieredStopAtLevel=1", Long.toString(pid), command));
    }

    private static List<Path> countedFiles(Path dataPath) throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(dataPath, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                if (GROWING_DIRECTORIES.contains(dataPath.relativize(directory).toString())) {
                    return FileVisitResult.SKIP_SUBTREE;
                }
                files.add(directory);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                files.add(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                if (failure instanceof NoSuchFileException) { // The agent has just removed it.
                    return FileVisitResult.CONTINUE;
                }
                throw failure;
            }
        });
        return files;
    }
}

package org.mfsha.lab.load;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.mfsha.lab.Host;
import org.mfsha.lab.load.ColdOperation.Kind;
import org.mfsha.lab.system.Commands;

/**
 * Summarizes the operations of a {@link ColdLoad}. An unfinished operation counts with the time that it had waited.
 *
 * @param operations in the order in which they started
 */
public record ColdReport(List<ColdOperation> operations) {
    /** Matches "chunks with 2 copies: 1" (3.0.117) and "2 full copies (redundancy level: 1): 1" (4.57.5, 4.59.2). */
    private static final Pattern COPIES = Pattern.compile("(\\d+) (?:full )?cop(?:y|ies)\\b");

    private static final int FILES_PER_COMMAND = 200;

    /** Returns the operations that were running at this moment ({@link System#nanoTime()}) or started later. */
    public ColdReport since(long nanos) {
        return new ColdReport(
                operations.stream().filter(each -> each.endNanos() - nanos >= 0).toList());
    }

    /** Returns the operations that had ended before this moment ({@link System#nanoTime()}). */
    public ColdReport before(long nanos) {
        return new ColdReport(
                operations.stream().filter(each -> each.endNanos() - nanos < 0).toList());
    }

    /** Returns the duration of the slowest operation; 0 if there is none. */
    public long slowestMillis() {
        return operations.stream().mapToLong(ColdOperation::millis).max().orElse(0);
    }

    /** Returns the duration of the slowest operation of each kind, by {@link Kind#label()}. */
    public Map<String, Long> slowestMillisByKind() {
        Map<String, Long> slowest = new LinkedHashMap<>();
        for (Kind kind : Kind.values()) {
            slowest.put(kind.label(), 0L);
        }
        operations.forEach(each -> slowest.merge(each.kind().label(), each.millis(), Math::max));
        return slowest;
    }

    /**
     * Returns the slowest operation that started in each second since a moment. Earlier ones count for the first
     * second.
     */
    public List<Long> slowestMillisBySecond(long sinceNanos) {
        List<Long> slowest = new ArrayList<>();
        for (ColdOperation each : operations) {
            int second = (int) TimeUnit.NANOSECONDS.toSeconds(Math.max(0, each.startNanos() - sinceNanos));
            while (slowest.size() <= second) {
                slowest.add(0L);
            }
            slowest.set(second, Math.max(slowest.get(second), each.millis()));
        }
        return slowest;
    }

    /** Counts the failed operations by {@link ColdOperation#error()}. */
    public Map<String, Long> errors() {
        return operations.stream()
                .flatMap(each -> each.error().stream())
                .collect(Collectors.groupingBy(name -> name, TreeMap::new, Collectors.counting()));
    }

    /** Counts the operations that had not returned when the load stopped waiting. */
    public long unfinished() {
        return operations.stream().filter(each -> !each.finished()).count();
    }

    /**
     * Queries the master with {@code mfscheckfile} for the copies of every chunk that was written successfully. Call it
     * after registration has finished. With more than two chunkservers, replication is disabled and repairs no missing
     * copy.
     *
     * @param client a host with a mount
     * @return the number of chunks by their number of copies; a file that is missing or has no chunk counts as 0 copies
     */
    public Map<Integer, Long> writtenChunksByCopies(Host client) throws IOException, InterruptedException {
        List<String> written = operations.stream()
                .filter(each -> each.kind() == Kind.OVERWRITE || each.kind() == Kind.CREATE)
                .filter(each -> each.finished() && each.error().isEmpty())
                .map(each -> client.mountPoint().resolve(each.path()).toString())
                .toList();
        Map<Integer, Long> chunks = new TreeMap<>();
        for (List<String> files : written.stream()
                .gather(Gatherers.windowFixed(FILES_PER_COMMAND))
                .toList()) {
            List<String> command = new ArrayList<>(files);
            command.addFirst(client.moosefs().program("mfscheckfile").toString());
            // The exit status is not 0 if a file is missing; such files are counted below.
            String output = Commands.tryRun(client.namespace().inside(command)).output();
            COPIES.matcher(output)
                    .results()
                    .forEach(line -> chunks.merge(Integer.valueOf(line.group(1)), 1L, Long::sum));
        }
        long unreported = written.size()
                - chunks.values().stream().mapToLong(Long::longValue).sum();
        if (unreported > 0) {
            chunks.merge(0, unreported, Long::sum);
        }
        return chunks;
    }
}

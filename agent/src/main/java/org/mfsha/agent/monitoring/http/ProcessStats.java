package org.mfsha.agent.monitoring.http;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;

/**
 * The resource usage of a process.
 *
 * @param cpuMillis the CPU time used since the process started
 * @param residentBytes the resident set size
 * @param startedAtMillis the start time, in milliseconds since the Unix epoch
 * @param openFiles the number of open file descriptors, including sockets
 */
public record ProcessStats(long cpuMillis, long residentBytes, long startedAtMillis, long openFiles) {
    private static final Path STATUS = Path.of("/proc/self/status");
    private static final Path FILES = Path.of("/proc/self/fd");
    private static final String RESIDENT = "VmRSS:";
    private static final long KIB = 1024;

    /** Reads the current values for this process. */
    public static ProcessStats ofThisProcess() {
        ProcessHandle.Info info = ProcessHandle.current().info();
        try (Stream<String> status = Files.lines(STATUS);
                Stream<Path> files = Files.list(FILES)) {
            long residentKib = status.filter(line -> line.startsWith(RESIDENT))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                    .sum();
            return new ProcessStats(
                    info.totalCpuDuration().map(Duration::toMillis).orElse(0L),
                    residentKib * KIB,
                    info.startInstant().map(Instant::toEpochMilli).orElse(0L),
                    files.count());
        } catch (IOException e) {
            throw new UncheckedIOException("could not read the process statistics from /proc/self", e);
        }
    }
}

package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.experiment.Percentiles;

/**
 * Measures an upper bound on the time that a changelog entry takes from the leader's changelog to the standby's. Both
 * files grow by the same bytes, so it is enough to poll their sizes. The standby's file is never read, because a read
 * would trigger the gate.
 */
final class ReplicationLag implements AutoCloseable {
    private static final long INTERVAL_NANOS = TimeUnit.MICROSECONDS.toNanos(250);
    private static final ProcessSelector MASTER = ProcessSelector.MFSMASTER;

    /** The sizes of both changelogs at one point in time. */
    record Sample(long nanos, long leaderBytes, long standbyBytes) {}

    /**
     * The distribution of the delay between a write to the leader's changelog and the same write to the standby's.
     *
     * @param writes the number of observed writes to the leader's changelog
     */
    record Lag(double medianMillis, double p99Millis, double worstMillis, long writes) {
        Map<String, Object> toJson() {
            return Map.of("median_ms", medianMillis, "p99_ms", p99Millis, "worst_ms", worstMillis, "writes", writes);
        }
    }

    private final Path leader;
    private final Path standby;
    private final List<Sample> samples = new ArrayList<>();
    private final Thread thread;
    private volatile boolean stopping;
    private volatile Optional<IOException> failure = Optional.empty();

    /** Starts sampling. The cluster must be idle and the standby must be caught up. */
    ReplicationLag(Lab lab, String leaderHost, String standbyHost) throws IOException {
        this.leader = changelog(lab, leaderHost);
        this.standby = changelog(lab, standbyHost);
        this.thread = Thread.ofPlatform().daemon().name("replication-lag").start(this::poll);
    }

    private static Path changelog(Lab lab, String host) throws IOException {
        long pid = lab.processes(host, MASTER).stream()
                .findFirst()
                .orElseThrow(() -> new LabException("mfsmaster is not running on " + host))
                .pid();
        return Files.readSymbolicLink(Path.of("/proc", Long.toString(pid), "cwd"))
                .resolve("changelog.0.mfs");
    }

    private void poll() {
        try {
            while (!stopping) {
                long leaderBytes = Files.size(leader);
                samples.add(new Sample(System.nanoTime(), leaderBytes, Files.size(standby)));
                LockSupport.parkNanos(INTERVAL_NANOS);
            }
        } catch (IOException e) {
            failure = Optional.of(e);
        }
    }

    /** Stops sampling. */
    @Override
    public void close() {
        stopping = true;
        try {
            thread.join();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Stops sampling and returns the lag. The result is empty if nothing was written or if a changelog was rotated
     * meanwhile.
     */
    Optional<Lag> result() throws IOException {
        close();
        if (failure.isPresent()) {
            throw failure.get();
        }
        return computeLag(samples);
    }

    /**
     * Computes the lag of every write to the leader's changelog that reached the standby's, measured from the last
     * sample before the write. The standby must be caught up at the first sample.
     */
    static Optional<Lag> computeLag(List<Sample> samples) {
        List<Double> millis = new ArrayList<>();
        int reached = 0;
        for (int i = 1; i < samples.size(); i++) {
            Sample sample = samples.get(i);
            Sample before = samples.get(i - 1);
            if (sample.leaderBytes() < before.leaderBytes() || sample.standbyBytes() < before.standbyBytes()) {
                return Optional.empty();
            }
            if (sample.leaderBytes() == before.leaderBytes()) {
                continue;
            }
            long leaderGrowth = sample.leaderBytes() - samples.getFirst().leaderBytes();
            reached = Math.max(reached, i);
            while (reached < samples.size() && standbyGrowthAt(samples, reached) < leaderGrowth) {
                reached++;
            }
            if (reached == samples.size()) {
                break; // sampling stopped before the standby received this write
            }
            millis.add((samples.get(reached).nanos() - before.nanos()) / 1e6);
        }
        if (millis.isEmpty()) {
            return Optional.empty();
        }
        double[] sorted =
                millis.stream().mapToDouble(Double::doubleValue).sorted().toArray();
        return Optional.of(new Lag(
                Percentiles.quantile(sorted, 0.5),
                Percentiles.quantile(sorted, 0.99),
                sorted[sorted.length - 1],
                sorted.length));
    }

    private static long standbyGrowthAt(List<Sample> samples, int index) {
        return samples.get(index).standbyBytes() - samples.getFirst().standbyBytes();
    }
}

package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.mfsha.lab.load.FileOperation.Kind;

/**
 * Increments counters from several mounts under flock(2), and compares each read with the last acknowledged write.
 * Each counter is a {@link CachedFile} that stays open. Thread-safe.
 */
public final class CounterLoad extends Load {
    /**
     * A mount has a counter in its cache only if it was the last to write it. With this many, it nearly always has one.
     * The waiting locks must not occupy all ten threads of the mount.
     */
    private static final int COUNTERS = 8;

    /** The last acknowledged value of each counter, by path. */
    private final Map<String, AtomicLong> values = new LinkedHashMap<>();

    private final List<StaleRead> lasting = new ArrayList<>();
    private long reads;
    private long corrected;

    /**
     * A read under the lock that kept returning an old value.
     *
     * @param cachedNanos the time since the mount's previous read. It covers the event that made the cache stale
     */
    public record StaleRead(String host, String path, long found, long expected, long cachedNanos) {
        @Override
        public String toString() {
            return host + " read " + found + " instead of " + expected + " in " + path + ", " + cachedNanos / 1_000_000
                    + " ms after its previous read";
        }
    }

    /**
     * The first reads after the grants of the locks.
     *
     * @param corrected the number of stale reads that corrected themselves; see {@link CachedFile#staysBelow}
     * @param lasting the other stale reads
     */
    public record Reads(long total, long corrected, List<StaleRead> lasting) {}

    /**
     * Creates the counters in a new directory, and starts one thread for each counter and mount.
     *
     * @param mounts the mount points, by host
     * @param maxPause the limit of the random pause before each increment, which varies the order of the mounts
     * @param observer receives the operations as they complete, from several threads
     */
    public CounterLoad(Map<String, Path> mounts, String directory, Duration maxPause, Consumer<Completion> observer)
            throws IOException {
        this(mounts, directory, COUNTERS, maxPause, new LoadBarrier(), observer);
    }

    CounterLoad(
            Map<String, Path> mounts,
            String directory,
            int counters,
            Duration maxPause,
            LoadBarrier barrier,
            Consumer<Completion> observer)
            throws IOException {
        super(mounts.values().iterator().next(), barrier, observer);
        Files.createDirectory(runner().resolve(directory));
        List<Worker> workers = new ArrayList<>();
        for (int i = 0; i < counters; i++) {
            String path = directory + "/counter" + i;
            Files.write(runner().resolve(path), new byte[Long.BYTES]);
            var acknowledged = new AtomicLong();
            values.put(path, acknowledged);
            for (var mount : mounts.entrySet()) {
                workers.add(new Worker(mount.getKey(), mount.getValue(), path, acknowledged));
            }
        }
        for (Worker worker : workers) {
            startWorker(worker.path + "-" + worker.host, Duration.ZERO, () -> worker.iterate(maxPause), worker::finish);
        }
    }

    /**
     * Waits until each thread has ended an increment that it began after the given time ({@link System#nanoTime()}).
     * Returns the reads since the previous call.
     */
    public Reads awaitReads(long afterNanos, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        awaitIterations(afterNanos, timeout);
        return takeReads();
    }

    /** Compares the counters with what a new mount shows. The load must be paused. */
    void checkStored(Path newMount, Findings findings) throws IOException {
        for (var value : values.entrySet()) {
            try (var file = new CachedFile(newMount.resolve(value.getKey()))) {
                findings.compareStored(
                        value.getKey(), file.read(0), value.getValue().get());
            }
        }
    }

    /** Returns the reads since the previous call. */
    synchronized Reads takeReads() {
        Reads taken = new Reads(reads, corrected, List.copyOf(lasting));
        reads = 0;
        corrected = 0;
        lasting.clear();
        return taken;
    }

    /** Increments one counter through one mount. */
    private final class Worker {
        private final String host;
        private final String path;
        private final OperationRunner mount;
        private final CachedFile file;
        private final AtomicLong acknowledged;
        private long previousReadNanos = System.nanoTime();

        Worker(String host, Path mountPoint, String path, AtomicLong acknowledged) throws IOException {
            this.host = host;
            this.path = path;
            this.mount = new OperationRunner(mountPoint, ledger());
            this.file = new CachedFile(mountPoint.resolve(path));
            this.acknowledged = acknowledged;
        }

        void iterate(Duration maxPause) {
            pauseAtRandom(maxPause);
            mount.run(FileOperation.on(Kind.OVERWRITE, path), () -> {
                file.lock();
                long expected = acknowledged.get();
                checkValue(expected);
                file.write(0, expected + 1); // One stale read must not make the later ones look wrong.
                acknowledged.set(expected + 1);
            });
            mount.run(FileOperation.on(Kind.UNLOCK, path), file::unlock);
        }

        /** Accepts a higher value, because a write that has failed may still have taken effect. */
        private void checkValue(long expected) throws IOException {
            long found = file.read(0);
            long readNanos = System.nanoTime();
            boolean isLasting = found < expected && file.staysBelow(expected, readNanos);
            synchronized (CounterLoad.this) {
                reads++;
                if (isLasting) {
                    lasting.add(new StaleRead(host, path, found, expected, readNanos - previousReadNanos));
                } else if (found < expected) {
                    corrected++;
                }
            }
            previousReadNanos = readNanos;
        }

        void finish() {
            mount.run(FileOperation.on(Kind.UNLOCK, path), file::close);
        }
    }
}

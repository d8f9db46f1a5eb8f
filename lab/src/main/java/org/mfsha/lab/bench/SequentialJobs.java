package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Runs jobs that issue one operation after another, as most applications do, and records when each operation completes.
 * One thread must control the jobs.
 */
final class SequentialJobs implements AutoCloseable {
    private static final int FILE_BYTES = 4096;

    private final Map<String, FutureTask<long[]>> jobs = new LinkedHashMap<>();
    private final Map<String, Semaphore> progress = new LinkedHashMap<>();
    private final CountDownLatch stopped = new CountDownLatch(1);

    /** One step of a job. */
    interface Operation {
        /** Executes the operation with this number, which starts at 0. */
        void run(long number) throws IOException;
    }

    /** Starts a job that creates and removes directories, and one that writes up to 50 small files per second. */
    void startStandardJobs(Path mount) throws IOException {
        Path directories = Files.createTempDirectory(mount, "directories");
        Path files = Files.createTempDirectory(mount, "files");
        // These calls tolerate the error of a request that the mount has resent after the takeover.
        start("metadata", Duration.ZERO, number -> {
            if (number % 2 == 0) {
                Files.createDirectories(directories.resolve("d" + number));
            } else {
                Files.deleteIfExists(directories.resolve("d" + (number - 1)));
            }
        });
        start(
                "small_files",
                Duration.ofMillis(20),
                number -> Files.write(files.resolve("f" + number), new byte[FILE_BYTES]));
    }

    /** Starts a job whose operations start at least {@code interval} apart. */
    void start(String name, Duration interval, Operation operation) {
        var completed = new Semaphore(0);
        progress.put(name, completed);
        FutureTask<long[]> job = new FutureTask<>(() -> {
            LongStream.Builder completions = LongStream.builder();
            long next = System.nanoTime();
            for (long number = 0; !stopped.await(next - System.nanoTime(), TimeUnit.NANOSECONDS); number++) {
                next = System.nanoTime() + interval.toNanos();
                operation.run(number);
                completions.add(System.nanoTime());
                completed.release();
            }
            return completions.build().toArray();
        });
        jobs.put(name, job);
        Thread.ofPlatform().daemon().name(name).start(job);
    }

    /** Waits until each job has completed this many further operations. The timeout applies to each job. */
    void awaitProgress(int operations, Duration timeout) throws InterruptedException, TimeoutException {
        progress.values().forEach(Semaphore::drainPermits);
        for (var job : progress.entrySet()) {
            if (!job.getValue().tryAcquire(operations, timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new TimeoutException("the job " + job.getKey() + " made no progress: " + jobs.get(job.getKey()));
            }
        }
    }

    /**
     * Stops the jobs, and returns the {@link System#nanoTime()} of each completed operation by job.
     *
     * @throws IOException if an operation has failed
     */
    Map<String, long[]> stop(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        close();
        Map<String, long[]> completions = new LinkedHashMap<>();
        for (var job : jobs.entrySet()) {
            try {
                completions.put(job.getKey(), job.getValue().get(timeout.toNanos(), TimeUnit.NANOSECONDS));
            } catch (ExecutionException failed) {
                throw new IOException("the job " + job.getKey() + " failed: " + failed.getCause(), failed);
            }
        }
        return completions;
    }

    /** Returns the longest time between two of a job's completions that ended after a {@link System#nanoTime()}. */
    static long longestGapMillis(long[] completions, long sinceNanos) {
        return IntStream.range(1, completions.length)
                .filter(index -> completions[index] - sinceNanos > 0)
                .mapToLong(index -> TimeUnit.NANOSECONDS.toMillis(completions[index] - completions[index - 1]))
                .max()
                .orElseThrow();
    }

    @Override
    public void close() {
        stopped.countDown();
    }
}

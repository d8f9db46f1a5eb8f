package org.mfsha.cli.probe;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.mfsha.node.workers.Workers;

/** Writes one file after another in the background, until it is stopped or a write fails. For one calling thread. */
public final class WriteProbe implements Closeable {
    /** The pause between two writes. It limits the load, and is the largest error of the measured wait. */
    private static final long PAUSE_MILLIS = 10;

    private final ProbeDirectory directory;
    private final CountDownLatch stop = new CountDownLatch(1);
    private final AtomicInteger confirmed = new AtomicInteger();

    /** Completes with the duration of the slowest write when the writer has stopped, or with its error. */
    private final CompletableFuture<Duration> longestWait = new CompletableFuture<>();

    private volatile CompletableFuture<Boolean> nextWrite = new CompletableFuture<>();

    /**
     * The outcome of a probe in which no write has returned an error.
     *
     * @param confirmed the number of files whose creation, fsync and close have succeeded
     * @param lost how many of them are missing, or have another content
     * @param longestWait the longest time from the start of a file's creation to the end of its close
     */
    public record Result(int confirmed, int lost, Duration longestWait) {}

    private WriteProbe(ProbeDirectory directory) {
        this.directory = directory;
    }

    /** Starts to write. Close the probe before the directory. */
    public static WriteProbe start(ProbeDirectory directory) {
        var probe = new WriteProbe(directory);
        Workers.start("write-probe", probe::writeUntilStopped);
        return probe;
    }

    private void writeUntilStopped() {
        long longestNanos = 0;
        try {
            do {
                long start = System.nanoTime();
                directory.write(confirmed.get());
                longestNanos = Math.max(longestNanos, System.nanoTime() - start);
                confirmed.incrementAndGet();
                nextWrite.complete(true);
            } while (!stop.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS));
            longestWait.complete(Duration.ofNanos(longestNanos));
        } catch (IOException | InterruptedException e) {
            longestWait.completeExceptionally(e);
        }
    }

    /**
     * Waits until the given number of further writes have been confirmed.
     *
     * @throws IOException if a write has failed, or hangs for minutes
     */
    public void awaitWrites(int count) throws IOException, InterruptedException {
        for (int i = 0; i < count; i++) {
            nextWrite = new CompletableFuture<>();
            MountCall.await(directory.path(), CompletableFuture.anyOf(nextWrite, longestWait));
        }
    }

    /**
     * Stops writing, and reads all confirmed files.
     *
     * @throws IOException if a write or a read has failed, or hangs for minutes
     */
    public Result verify() throws IOException, InterruptedException {
        stop.countDown();
        Duration wait = MountCall.await(directory.path(), longestWait);
        return new Result(confirmed.get(), MountCall.run(directory.path(), this::countLost), wait);
    }

    private int countLost() throws IOException {
        int lost = 0;
        for (int number = 0; number < confirmed.get(); number++) {
            lost += directory.isIntact(number) ? 0 : 1;
        }
        return lost;
    }

    /** Stops writing, and waits for the current write. Only the other methods report a failed write. */
    @Override
    public void close() throws IOException {
        stop.countDown();
        try {
            MountCall.await(directory.path(), longestWait.exceptionally(_ -> Duration.ZERO));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}

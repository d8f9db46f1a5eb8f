package org.mfsha.lab.load;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.mfsha.lab.load.FileOperation.Kind;

/**
 * Base class for simulated applications. Runs worker threads that repeat file system operations until the load is
 * closed.
 */
public abstract class Load implements AutoCloseable {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final Ledger ledger;
    private final LoadBarrier barrier;
    private final OperationRunner runner;
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopping;

    Load(Path mount, LoadBarrier barrier, Consumer<Completion> observer) {
        this.ledger = new Ledger(observer);
        this.barrier = barrier;
        this.runner = new OperationRunner(mount, ledger);
    }

    /** Returns the ledger in which this load records its operations. */
    public final Ledger ledger() {
        return ledger;
    }

    /**
     * Stops the worker threads and waits a few seconds for them. Threads that hang in the file system are abandoned.
     */
    @Override
    public final void close() {
        stopping = true;
        long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
        try {
            for (Thread thread : threads) {
                thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime())));
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    final OperationRunner runner() {
        return runner;
    }

    final boolean create(String path) {
        return runner.run(FileOperation.on(Kind.CREATE, path), () -> Files.createFile(runner.resolve(path)));
    }

    final boolean mkdir(String path) {
        return runner.run(FileOperation.on(Kind.MKDIR, path), () -> Files.createDirectory(runner.resolve(path)));
    }

    final boolean remove(Kind kind, String path) {
        return runner.run(FileOperation.on(kind, path), () -> Files.delete(runner.resolve(path)));
    }

    /**
     * Starts a thread that repeats an iteration and sleeps after each one. The barrier can block the thread between
     * iterations.
     */
    final void startWorker(String name, Duration interval, Runnable iteration) {
        startWorker(name, interval, iteration, () -> {});
    }

    /** Starts a worker thread that runs a final action after its last iteration. */
    final void startWorker(String name, Duration interval, Runnable iteration, Runnable onStop) {
        threads.add(Thread.ofPlatform().daemon().name(name).start(() -> {
            while (!stopping) {
                barrier.runIteration(iteration);
                LockSupport.parkNanos(interval.toNanos());
            }
            onStop.run();
        }));
    }
}

package org.mfsha.lab.load;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.mfsha.lab.load.FileOperation.Kind;
import org.mfsha.lab.system.Await;

/**
 * Base class for simulated applications. Runs worker threads that repeat file system operations until the load is
 * closed.
 */
public abstract class Load implements AutoCloseable {
    private static final Logger LOG = System.getLogger(Load.class.getName());
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final Ledger ledger;
    private final LoadBarrier barrier;
    private final OperationRunner runner;
    private final List<Thread> threads = new ArrayList<>();

    /** For each thread, the start of its last iteration that has ended. */
    private final Map<Thread, Long> lastStartNanos = new ConcurrentHashMap<>();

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
        stop();
        long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
        try {
            for (Thread thread : threads) {
                thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime())));
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Lets each thread end after its current iteration, and returns at once. */
    final void stop() {
        stopping = true;
    }

    /** Returns the threads that have not ended an iteration that began after a {@link System#nanoTime()}. */
    final List<String> idleSince(long nanos) {
        return threads.stream()
                .filter(thread -> lastStartNanos.getOrDefault(thread, nanos) - nanos <= 0)
                .map(Thread::getName)
                .toList();
    }

    /** Waits until no thread is {@linkplain #idleSince idle since} this time. */
    final void awaitIterations(long afterNanos, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        List<String> idle = Await.lastValue(timeout, () -> idleSince(afterNanos), List::isEmpty);
        if (!idle.isEmpty()) {
            throw new TimeoutException("timed out after " + timeout.toMillis() + " ms waiting for progress of " + idle);
        }
    }

    /** Sleeps for a random time up to the limit. */
    static void pauseAtRandom(Duration limit) {
        LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(limit.toNanos() + 1));
    }

    final LoadBarrier barrier() {
        return barrier;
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

    /** Writes the first record of the content to an existing file, and calls fsync. */
    final boolean write(String path, FileContent content) {
        return runner.run(FileOperation.content(Kind.WRITE, path, content), () -> {
            try (FileChannel channel = FileChannel.open(runner.resolve(path), StandardOpenOption.WRITE)) {
                writeAndSync(channel, content.record(0));
            }
        });
    }

    static void writeAndSync(FileChannel channel, byte[] bytes) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        while (buffer.hasRemaining()) {
            channel.write(buffer);
        }
        channel.force(true);
    }

    /** Closes a file whose acknowledged data has been fsynced, so that a failure does not affect it. */
    static void closeSynced(FileChannel file, String path) {
        try {
            file.close();
        } catch (IOException error) {
            LOG.log(Level.DEBUG, "could not close " + path, error);
        }
    }

    /** Reads a file through a mount, and reports any other content as a loss. */
    final boolean read(OperationRunner mount, String path, FileContent content) {
        return mount.run(FileOperation.content(Kind.READ, path, content), () -> {
            if (!content.matches(Files.readAllBytes(mount.resolve(path)))) {
                ledger.reportCorrupt(path, "the application read something else");
            }
        });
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
                long startNanos = System.nanoTime();
                barrier.runIteration(iteration);
                lastStartNanos.put(Thread.currentThread(), startNanos);
                LockSupport.parkNanos(interval.toNanos());
            }
            onStop.run();
        }));
    }
}

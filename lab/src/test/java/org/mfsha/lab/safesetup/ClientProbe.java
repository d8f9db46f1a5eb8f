package org.mfsha.lab.safesetup;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.SYNC;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.mfsha.lab.system.Await;

/** Measures how long a client waits, with one thread that appends to a file, and one that runs chmod. */
final class ClientProbe implements AutoCloseable {
    private static final long PAUSE_MILLIS = 20;
    private static final int PROGRESS_OPERATIONS = 20;

    private final List<IOException> errors = new CopyOnWriteArrayList<>();
    private final Job appends;
    private final Job changes;
    private volatile boolean closed;

    private interface Operation {
        void run(long number) throws IOException;
    }

    private final class Job {
        private final AtomicLong completed = new AtomicLong();
        private final AtomicLong slowestNanos = new AtomicLong();

        Job(Operation operation) {
            Thread.ofPlatform().daemon().start(() -> repeat(operation));
        }

        private void repeat(Operation operation) {
            try {
                while (!closed) {
                    long start = System.nanoTime();
                    operation.run(completed.get());
                    slowestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
                    completed.incrementAndGet();
                    Thread.sleep(PAUSE_MILLIS);
                }
            } catch (IOException e) {
                errors.add(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Starts the threads in the root directory of a mount. Their operations may safely be executed twice. */
    ClientProbe(Path mount) throws IOException {
        Path log = Files.createFile(mount.resolve("log"));
        appends = new Job(number -> Files.writeString(log, number + "\n", APPEND, SYNC));
        changes = new Job(number -> Files.setAttribute(mount, "unix:mode", number % 2 == 0 ? 0755 : 0777));
    }

    /**
     * Waits until both threads make progress, and describes their longest waits since the previous call.
     *
     * @throws IOException if an operation has failed
     */
    String longestWaits() throws IOException, InterruptedException, TimeoutException {
        long appended = appends.completed.get() + PROGRESS_OPERATIONS;
        long changed = changes.completed.get() + PROGRESS_OPERATIONS;
        Await.until(
                "the client to make progress",
                Hosts.TIMEOUT.multipliedBy(3), // A chunk whose write was interrupted stays locked for two minutes.
                () -> !errors.isEmpty() || (appends.completed.get() >= appended && changes.completed.get() >= changed));
        if (!errors.isEmpty()) {
            throw errors.getFirst();
        }
        return String.format(
                Locale.ROOT,
                "chmod waited for %.1f s, and an append for %.1f s",
                changes.slowestNanos.getAndSet(0) / 1e9,
                appends.slowestNanos.getAndSet(0) / 1e9);
    }

    /** Returns the lines of the file {@code log} that have been acknowledged so far. */
    List<String> acknowledgedLines() {
        return LongStream.range(0, appends.completed.get())
                .mapToObj(Long::toString)
                .toList();
    }

    @Override
    public void close() {
        closed = true;
    }
}

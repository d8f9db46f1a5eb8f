package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Checks mutual exclusion of file locks. Two clients continuously compete for the same flock(2) and fcntl(2) locks with
 * non-blocking requests.
 */
public final class LockContentionLoad implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofMillis(30);
    private static final long MIN_HOLD_MILLIS = 50;
    private static final long MAX_HOLD_MILLIS = 1500;

    private final Client first;
    private final Client second;

    /**
     * Creates the lock files and starts both clients.
     *
     * @param name the name of the lock files, without a suffix; must not have been used on this file system
     * @param observer receives the operations as they complete, from several threads
     */
    public LockContentionLoad(Path firstMount, Path secondMount, String name, Consumer<Completion> observer)
            throws IOException {
        LockTracker flock = new LockTracker(name + ".flock");
        LockTracker fcntl = new LockTracker(name + ".fcntl");
        Files.createFile(firstMount.resolve(flock.path));
        Files.createFile(firstMount.resolve(fcntl.path));
        LoadBarrier barrier = new LoadBarrier();
        first = new Client(firstMount, "the first client", flock, fcntl, barrier, observer);
        second = new Client(secondMount, "the second client", flock, fcntl, barrier, observer);
    }

    /**
     * Returns the cases since the previous call in which a client was granted a lock that the other client certainly
     * held.
     */
    public List<Anomaly> takeViolations() {
        List<Anomaly> violations = new ArrayList<>(first.ledger().takeAnomalies());
        violations.addAll(second.ledger().takeAnomalies());
        return violations;
    }

    /** Returns the combined statistics of both clients. */
    public LoadStats stats(long fromNanos, long toNanos) {
        return first.ledger().stats(fromNanos, toNanos).merge(second.ledger().stats(fromNanos, toNanos));
    }

    /** Discards the records of operations that completed before the given time. */
    public void discardBefore(long nanos) {
        first.ledger().discardBefore(nanos);
        second.ledger().discardBefore(nanos);
    }

    /** Stops both clients. */
    @Override
    public void close() {
        first.close();
        second.close();
    }

    /** Tries to acquire a lock. Returns false if the lock is held elsewhere, which is not a failure. */
    private interface LockAttempt {
        boolean lock() throws IOException;
    }

    /** A client that repeatedly tries to acquire each lock, holds it for a random time, and releases it. */
    private static final class Client extends Load {
        private final String name;

        Client(
                Path mount,
                String name,
                LockTracker flock,
                LockTracker fcntl,
                LoadBarrier barrier,
                Consumer<Completion> observer)
                throws IOException {
            super(mount, barrier, observer);
            this.name = name;
            var locked = new OpenFile(mount.resolve(flock.path));
            compete(flock, locked::tryLock, locked::unlock);
            // The JDK uses a POSIX lock (F_SETLK), which belongs to the process and the mount.
            FileChannel file =
                    FileChannel.open(mount.resolve(fcntl.path), StandardOpenOption.READ, StandardOpenOption.WRITE);
            List<FileLock> held = new ArrayList<>();
            compete(
                    fcntl,
                    () -> {
                        held.clear();
                        Optional.ofNullable(file.tryLock()).ifPresent(held::add);
                        return !held.isEmpty();
                    },
                    () -> held.getFirst().release());
        }

        private void compete(LockTracker tracker, LockAttempt lockAttempt, OperationRunner.SystemCalls unlock) {
            SplittableRandom random = new SplittableRandom(name.hashCode());
            boolean[] held = new boolean[1];
            startWorker("lock-" + name, INTERVAL, () -> {
                held[0] = false;
                runner().run(
                                FileOperation.on(FileOperation.Kind.LOCK, tracker.path),
                                () -> held[0] = lockAttempt.lock());
                if (held[0]) {
                    tracker.acquired(name, System.nanoTime()).ifPresent(ledger()::reportAnomaly);
                    LockSupport.parkNanos(
                            TimeUnit.MILLISECONDS.toNanos(random.nextLong(MIN_HOLD_MILLIS, MAX_HOLD_MILLIS)));
                    tracker.releasing(name);
                    runner().run(FileOperation.on(FileOperation.Kind.UNLOCK, tracker.path), unlock);
                }
            });
        }
    }

    /**
     * Tracks which client certainly holds a lock: from the return of the lock call until just before the unlock call.
     * Two simultaneous holders are a violation by the file system, regardless of the order of its replies. Thread-safe.
     */
    static final class LockTracker {
        private final String path;
        private Optional<Holder> holder = Optional.empty();

        LockTracker(String path) {
            this.path = path;
        }

        private record Holder(String name, long sinceNanos) {}

        /**
         * Records that a client was granted the lock.
         *
         * @return a violation if another client holds the lock; its timestamp is the time when that client acquired the
         *     lock
         */
        synchronized Optional<Anomaly> acquired(String name, long nanos) {
            Optional<Anomaly> violation = holder.filter(other -> !other.name().equals(name))
                    .map(other -> new Anomaly(
                            FileOperation.on(FileOperation.Kind.LOCK, path),
                            other.sinceNanos(),
                            name + " was granted the lock that " + other.name() + " has held for "
                                    + TimeUnit.NANOSECONDS.toMillis(nanos - other.sinceNanos()) + " ms"));
            holder = Optional.of(new Holder(name, nanos));
            return violation;
        }

        /** Records that a client is about to release the lock. */
        synchronized void releasing(String name) {
            holder = holder.filter(other -> !other.name().equals(name));
        }
    }
}

package org.mfsha.lab.bench;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Checks a lock that contenders take with {@code mkdir} and release with {@code rmdir}. Each needs its own thread.
 *
 * <p>A holder keeps the lock until each other contender has received the result of a {@code mkdir}. Otherwise, it could
 * release the lock before a false success reaches a mount that reconnects later.
 */
final class DirectoryLock {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final List<Path> paths;
    private final Set<Path> awaited = new HashSet<>();
    private final List<String> errors = new ArrayList<>();
    private boolean held;
    private boolean heldTwice;
    private boolean stopping;

    /** Creates a free lock, given its path on the mount of each contender. */
    DirectoryLock(List<Path> paths) {
        this.paths = List.copyOf(paths);
    }

    /** Tries once to take the lock at one of its paths, and then releases it. Records errors of the file system. */
    void contend(Path path) throws IOException {
        boolean acquired = false;
        try {
            acquired = acquire(path);
        } catch (IOException failure) {
            addError("mkdir", failure);
        }
        finishAttempt(path, acquired);
        if (acquired) {
            try {
                Files.delete(path);
            } catch (IOException failure) {
                addError("rmdir", failure);
            }
        }
    }

    private static boolean acquire(Path path) throws IOException {
        try {
            Files.createDirectory(path);
            return true;
        } catch (FileAlreadyExistsException _) {
            return false;
        }
    }

    private synchronized void finishAttempt(Path path, boolean acquired) throws IOException {
        awaited.remove(path);
        notifyAll();
        if (acquired && held) {
            heldTwice = true;
        } else if (acquired) {
            held = true;
            awaited.addAll(paths);
            awaited.remove(path);
            awaitOtherAttempts();
            held = false;
        }
    }

    private synchronized void awaitOtherAttempts() throws IOException {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        try {
            while (!awaited.isEmpty() && !stopping) {
                long leftNanos = deadlineNanos - System.nanoTime();
                if (leftNanos <= 0) {
                    throw new IOException("mkdir of " + awaited + " did not return within " + TIMEOUT);
                }
                TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for mkdir of " + awaited);
        }
    }

    private synchronized void addError(String call, IOException failure) {
        errors.add(RetryErrorTrial.describe(call, failure));
    }

    /** Makes holders release the lock at once, so that the contenders can stop in any order. */
    synchronized void stop() {
        stopping = true;
        notifyAll();
    }

    /** Returns all errors except {@code EEXIST} from {@code mkdir}. */
    synchronized List<String> errors() {
        return List.copyOf(errors);
    }

    /** Returns whether a contender has ever acquired the lock while another one held it. */
    synchronized boolean hadTwoHolders() {
        return heldTwice;
    }

    /** Returns whether the lock is left without a holder. Call this once, after all contenders have stopped. */
    boolean isOrphaned() throws IOException {
        return !acquire(paths.getFirst()); // Unlike stat, mkdir bypasses the kernel's cache.
    }
}

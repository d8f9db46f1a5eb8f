package org.mfsha.lab.load;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Pauses the worker threads of a load between two iterations, so that the file system can be verified while it is idle.
 */
final class LoadBarrier {
    // Not fair: on a busy machine, each worker would wait until all workers ahead of it have been scheduled, and that
    // wait would count as a stall of the file system.
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private boolean closed;
    private final Set<Thread> active = new LinkedHashSet<>();

    /** A task that runs while the workers are paused. */
    interface PausedTask<T> {
        T run() throws IOException, InterruptedException;
    }

    void runIteration(Runnable operation) {
        locked(() -> {
            while (closed) {
                changed.awaitUninterruptibly();
            }
            active.add(Thread.currentThread());
        });
        try {
            operation.run();
        } finally {
            locked(() -> active.remove(Thread.currentThread()));
        }
    }

    /**
     * Blocks new iterations, waits for the running ones to finish, and then runs the task.
     *
     * @throws TimeoutException if an iteration does not finish in time
     */
    <T> T runPaused(Duration timeout, PausedTask<T> task) throws IOException, InterruptedException, TimeoutException {
        locked(() -> closed = true);
        try {
            if (!awaitEmpty(timeout)) {
                throw new TimeoutException("load threads are still blocked in an operation after " + timeout.toMillis()
                        + " ms: " + describeActiveWorkers());
            }
            return task.run();
        } finally {
            locked(() -> closed = false);
        }
    }

    /** Like {@link #runPaused}, but runs the task after the timeout even if some iterations have not finished. */
    <T> T runPausedIgnoringHangs(Duration timeout, PausedTask<T> task) throws IOException, InterruptedException {
        locked(() -> closed = true);
        try {
            awaitEmpty(timeout);
            return task.run();
        } finally {
            locked(() -> closed = false);
        }
    }

    /** Returns the name and current stack frames of each worker that is still in an iteration. */
    private List<String> describeActiveWorkers() {
        List<String> descriptions = new ArrayList<>();
        locked(() -> active.forEach(thread -> descriptions.add(thread.getName() + " in "
                + Arrays.stream(thread.getStackTrace())
                        .filter(frame -> frame.getClassName().startsWith("org.mfsha"))
                        .limit(2)
                        .toList())));
        return descriptions;
    }

    private void locked(Runnable change) {
        lock.lock();
        try {
            change.run();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private boolean awaitEmpty(Duration timeout) throws InterruptedException {
        long remainingNanos = timeout.toNanos();
        lock.lock();
        try {
            while (!active.isEmpty() && remainingNanos > 0) {
                remainingNanos = changed.awaitNanos(remainingNanos);
            }
            return active.isEmpty();
        } finally {
            lock.unlock();
        }
    }
}

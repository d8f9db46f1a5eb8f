package org.mfsha.node.workers;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.mfsha.linux.ProcessProtection;

/**
 * Creates the agent's threads. Every thread has a name, and none keeps the process alive. Thread-safe.
 *
 * <p>An uncaught exception goes to the default handler, which in the daemon is {@code runtime.ThreadFailures}. The
 * choice of thread determines the consequence:
 *
 * <ul>
 *   <li>A platform thread runs an essential task, on which fencing or replication depends. Its failure terminates the
 *       agent.
 *   <li>An {@linkplain #startOptional optional} task is reported as a problem, and restarted. All candidates run it on
 *       similar input, so terminating the agent could stop them all.
 *   <li>A virtual thread runs a single piece of work, such as a request. Its failure is reported as a problem.
 * </ul>
 *
 * <p>The host can refuse a new thread at any time, which Java signals with an {@link OutOfMemoryError}. {@link #start}
 * throws it, so that a takeover does not continue without an essential task. A running leader must survive it, and
 * therefore uses {@link #startWhenPossible}, a virtual thread, or an executor that already has its thread.
 *
 * <p>An executor stores the exception of a task in its future instead. A task whose future is not read must therefore
 * handle its exceptions, or be started with {@link #repeat}.
 */
public final class Workers {
    private static final Logger LOG = System.getLogger(Workers.class.getName());

    /** The scheduling priority of a platform thread, and of the threads and processes that it starts. */
    public enum Priority {
        /** The priority of the starting thread, which is usually the raised priority of the daemon. */
        INHERITED,
        /** The priority of ordinary processes, for work that clients or the operator's programs cause. */
        NORMAL,
        /** The lowest priority, for work that must not slow down mfsmaster. */
        LOWEST
    }

    /** Marks the failure of a task that is restarted, so that the default handler does not terminate the agent. */
    public static final class OptionalTaskFailure extends RuntimeException {
        private static final long serialVersionUID = 1L;

        OptionalTaskFailure(Throwable cause) {
            super(cause);
        }
    }

    /** The body of a thread. */
    public interface Task {
        /** Runs the task. It may block. */
        void run() throws InterruptedException;

        private void runUntilInterrupted() {
            try {
                run();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // An interrupt is a request to stop, and not a failure.
            }
        }
    }

    /** A task for {@link #startPeriodic}. */
    public interface PeriodicTask {
        /** Runs the task once, and returns whether it has succeeded. It may block. */
        boolean run() throws InterruptedException;
    }

    private static final Duration FIRST_RESTART_DELAY = Duration.ofSeconds(1);
    private static final Duration MAX_RESTART_DELAY = Duration.ofMinutes(1);

    /** Runs a task after a delay, directly on the JDK's timer thread; see {@link SharedThreads}. */
    private static final Executor RETRY = CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Runnable::run);

    private Workers() {}

    /** Starts a platform thread that runs a task until it returns, and restarts it with a backoff if it fails. */
    public static void startOptional(String name, Priority priority, Task task) {
        startWhenPossible(name, priority, () -> {
            for (long millis = FIRST_RESTART_DELAY.toMillis();
                    !runOptional(task::runUntilInterrupted);
                    millis = Math.min(2 * millis, MAX_RESTART_DELAY.toMillis())) {
                Thread.sleep(millis);
            }
        });
    }

    /**
     * Runs an optional task once, and returns whether it succeeded. An exception, a stack overflow, a linkage error or
     * a refused thread is reported as a failure of the task. A full heap terminates the JVM instead
     * ({@code -XX:+ExitOnOutOfMemoryError}).
     */
    public static boolean runOptional(Runnable task) {
        try {
            task.run();
            return true;
        } catch (RuntimeException | StackOverflowError | LinkageError | OutOfMemoryError e) {
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, new OptionalTaskFailure(e));
            return false;
        }
    }

    /** Starts a platform thread. */
    public static Thread start(String name, Task task) {
        return start(name, Priority.INHERITED, task);
    }

    /** Starts a platform thread with the given priority. */
    public static Thread start(String name, Priority priority, Task task) {
        Thread thread = factory(name, priority).newThread(task::runUntilInterrupted);
        thread.start();
        return thread;
    }

    /**
     * Starts a platform thread now, or as soon as the host permits it. Does not block.
     *
     * @return whether the thread was started now
     */
    public static boolean startWhenPossible(String name, Task task) {
        return startWhenPossible(name, Priority.INHERITED, task);
    }

    private static boolean startWhenPossible(String name, Priority priority, Task task) {
        return startOrRetry(name, Level.WARNING, () -> start(name, priority, task));
    }

    private static boolean startOrRetry(String name, Level level, Runnable start) {
        try {
            start.run();
            return true;
        } catch (OutOfMemoryError e) {
            LOG.log(level, "could not start thread {0}; retrying: {1}", name, e.getMessage());
            RETRY.execute(() -> startOrRetry(name, Level.TRACE, start));
            return false;
        }
    }

    /** Creates a platform thread without starting it. */
    public static Thread unstarted(String name, Task task) {
        return factory(name, Priority.INHERITED).newThread(task::runUntilInterrupted);
    }

    /**
     * Starts a virtual thread. If the JDK needs a further carrier thread and the host refuses it, the task runs later,
     * and the returned thread has already ended.
     */
    public static Thread startVirtual(String name, Task task) {
        var claimed = new AtomicBoolean(); // Another carrier may run a thread although its start has failed.
        Runnable once = () -> {
            if (!claimed.getAndSet(true)) {
                task.runUntilInterrupted();
            }
        };
        Thread.Builder builder = Thread.ofVirtual().name(name);
        Thread thread = builder.unstarted(once);
        try {
            thread.start();
        } catch (OutOfMemoryError _) {
            startOrRetry(name, Level.WARNING, () -> builder.start(once));
        }
        return thread;
    }

    /**
     * Runs a task for each item in a virtual thread, and waits until all have ended or the time has passed. Those that
     * have not ended then continue.
     */
    public static <T> void runAll(String name, List<T> items, Duration timeout, Consumer<T> task)
            throws InterruptedException {
        var running = new CountDownLatch(items.size());
        for (T item : items) {
            startVirtual(name, () -> {
                try {
                    task.accept(item);
                } finally {
                    running.countDown();
                }
            });
        }
        var _ = running.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /**
     * Starts a virtual thread that runs a task after each interval, until {@code stop} is counted down. While the task
     * does not succeed, the interval doubles, up to one minute.
     */
    public static void startPeriodic(String name, Duration interval, CountDownLatch stop, PeriodicTask task) {
        startVirtual(name, () -> {
            long millis = interval.toMillis();
            while (!stop.await(millis, TimeUnit.MILLISECONDS)) {
                millis = task.run() ? interval.toMillis() : Math.min(2 * millis, MAX_RESTART_DELAY.toMillis());
            }
        });
    }

    /** Returns a factory of platform threads. A thread that cannot change its priority logs a warning and runs. */
    public static ThreadFactory factory(String name, Priority priority) {
        return task -> Thread.ofPlatform().daemon().name(name).unstarted(() -> {
            setPriority(priority)
                    .ifPresent(error ->
                            LOG.log(Level.WARNING, "could not lower the priority of thread {0}: {1}", name, error));
            task.run();
        });
    }

    /** Changes the priority of the calling thread, and returns the error if that fails. */
    private static Optional<String> setPriority(Priority priority) {
        return switch (priority) {
            case INHERITED -> Optional.empty();
            case NORMAL -> ProcessProtection.resetThreadPriority();
            case LOWEST -> ProcessProtection.lowerThreadPriority();
        };
    }

    /** Creates an executor with one platform thread, which starts now, so that no later task can lack it. */
    public static ScheduledThreadPoolExecutor scheduler(String name) {
        return scheduler(name, Priority.INHERITED);
    }

    /** Creates an executor with one platform thread of the given priority. */
    public static ScheduledThreadPoolExecutor scheduler(String name, Priority priority) {
        var executor = new ScheduledThreadPoolExecutor(1, factory(name, priority));
        executor.setRemoveOnCancelPolicy(true); // Most timeouts are cancelled long before they are due.
        executor.prestartCoreThread();
        return executor;
    }

    /**
     * Runs a task now and then periodically, until the executor is shut down. An exception of the task counts as an
     * uncaught exception of the executor's thread; otherwise the executor would silently cancel the task.
     *
     * @param intervalMillis the time between the end of one run and the start of the next
     */
    public static void repeat(ScheduledExecutorService executor, long intervalMillis, Runnable task) {
        Runnable reported = () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                Thread thread = Thread.currentThread();
                thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
            }
        };
        var _ = executor.scheduleWithFixedDelay(reported, 0, intervalMillis, TimeUnit.MILLISECONDS);
    }
}

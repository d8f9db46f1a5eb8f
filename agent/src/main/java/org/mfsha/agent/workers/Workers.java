package org.mfsha.agent.workers;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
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

    private Workers() {}

    /** Starts a platform thread that runs a task until it returns, and restarts it with a backoff if it fails. */
    public static Thread startOptional(String name, Priority priority, Task task) {
        return start(name, priority, () -> {
            for (long millis = FIRST_RESTART_DELAY.toMillis();
                    !runOptional(task::runUntilInterrupted);
                    millis = Math.min(2 * millis, MAX_RESTART_DELAY.toMillis())) {
                Thread.sleep(millis);
            }
        });
    }

    /**
     * Runs an optional task once, and returns whether it succeeded. An exception, a stack overflow or a linkage error
     * is reported as a failure of the task. Other errors, such as a lack of memory, are thrown, because they concern
     * the whole agent.
     */
    public static boolean runOptional(Runnable task) {
        try {
            task.run();
            return true;
        } catch (RuntimeException | StackOverflowError | LinkageError e) {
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

    /** Creates a platform thread without starting it. */
    public static Thread unstarted(String name, Task task) {
        return factory(name, Priority.INHERITED).newThread(task::runUntilInterrupted);
    }

    /** Starts a virtual thread. */
    public static Thread startVirtual(String name, Task task) {
        return Thread.ofVirtual().name(name).start(task::runUntilInterrupted);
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

    /** Creates an executor with one platform thread, which starts when the first task is scheduled. */
    public static ScheduledThreadPoolExecutor scheduler(String name) {
        return scheduler(name, Priority.INHERITED);
    }

    /** Creates an executor with one platform thread of the given priority. */
    public static ScheduledThreadPoolExecutor scheduler(String name, Priority priority) {
        var executor = new ScheduledThreadPoolExecutor(1, factory(name, priority));
        executor.setRemoveOnCancelPolicy(true); // Most timeouts are cancelled long before they are due.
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

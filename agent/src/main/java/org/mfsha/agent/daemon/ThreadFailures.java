package org.mfsha.agent.daemon;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;

/**
 * Handles exceptions that end a thread of the agent.
 *
 * <p>A platform thread has a permanent duty, such as the health check, so the agent exits without it: the guard stops mfsmaster,
 * another node takes over, and systemd restarts the agent. A virtual thread has a single task, such as one request, and its failure
 * is only reported. Thread-safe.
 */
final class ThreadFailures implements Thread.UncaughtExceptionHandler {
    private static final Logger LOG = System.getLogger(ThreadFailures.class.getName());

    private final Runnable exit;
    private volatile boolean shuttingDown;
    private volatile Optional<String> problem = Optional.empty();

    ThreadFailures(Runnable exit) {
        this.exit = exit;
    }

    @Override
    public void uncaughtException(Thread thread, Throwable failure) {
        boolean fatal = !thread.isVirtual() && !shuttingDown;
        try {
            problem = Optional.of("internal error in thread " + thread.getName() + " ("
                    + failure.getClass().getSimpleName() + "): report it with this agent's log, and restart the agent");
            LOG.log(
                    Level.ERROR,
                    "Internal error in thread " + thread.getName() + (fatal ? "; the agent exits" : ""),
                    failure);
        } finally {
            if (fatal) {
                exit.run();
            }
        }
    }

    /** An orderly shutdown, which hands the leadership over, must not be cut short. */
    void shuttingDown() {
        shuttingDown = true;
    }

    /** The latest failure. */
    Optional<String> problem() {
        return problem;
    }
}

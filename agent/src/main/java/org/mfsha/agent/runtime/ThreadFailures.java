package org.mfsha.agent.runtime;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;

/**
 * Handles uncaught exceptions in the agent's threads.
 *
 * <p>Each platform thread runs a permanent task, such as the health check, so its failure terminates the agent: the
 * guard stops mfsmaster, another node takes over, and systemd restarts the agent. A virtual thread runs a single task,
 * such as one request, and its failure is only reported. Thread-safe.
 */
final class ThreadFailures implements Thread.UncaughtExceptionHandler {
    private static final Logger LOG = System.getLogger(ThreadFailures.class.getName());

    private final Runnable exit;
    private volatile boolean shuttingDown;
    private volatile Optional<Problem> problem = Optional.empty();

    ThreadFailures(Runnable exit) {
        this.exit = exit;
    }

    @Override
    public void uncaughtException(Thread thread, Throwable failure) {
        boolean fatal = !thread.isVirtual() && !shuttingDown;
        try {
            problem = Optional.of(new Problem(
                    ProblemId.INTERNAL_ERROR,
                    "internal error in thread " + thread.getName() + " ("
                            + failure.getClass().getSimpleName()
                            + "): report it with this agent's log, and restart the agent"));
            LOG.log(
                    Level.ERROR,
                    "internal error in thread " + thread.getName() + (fatal ? "; the agent exits" : ""),
                    failure);
        } finally {
            if (fatal) {
                exit.run();
            }
        }
    }

    /** Makes later failures non-fatal, so that they do not abort an orderly shutdown and its switchover. */
    void shuttingDown() {
        shuttingDown = true;
    }

    /** Returns a problem report for the latest failure. */
    Optional<Problem> problem() {
        return problem;
    }
}

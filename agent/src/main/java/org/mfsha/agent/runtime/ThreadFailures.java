package org.mfsha.agent.runtime;

import static java.util.Objects.requireNonNull;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import org.mfsha.linux.Processes;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Workers;

/**
 * Handles uncaught exceptions in the agent's threads.
 *
 * <p>The failure of an essential task, such as the health check, terminates the agent: the guard stops mfsmaster,
 * another node takes over, and systemd restarts the agent. So does a {@link Processes.DescriptorsLostError} in any
 * thread. Other failures are only reported; see {@link Workers}. Thread-safe.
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
    public void uncaughtException(Thread thread, Throwable thrown) {
        boolean optional = thrown instanceof Workers.OptionalTaskFailure;
        Throwable failure = optional ? requireNonNull(thrown.getCause()) : thrown;
        boolean fatal = failure instanceof Processes.DescriptorsLostError
                || (!optional && !thread.isVirtual() && !shuttingDown);
        try {
            problem = Optional.of(ProblemId.INTERNAL_ERROR.local(
                    "internal error in thread " + thread.getName() + " ("
                            + failure.getClass().getSimpleName() + ")",
                    "the protection that this thread provides may have ended",
                    "report it with the agent's log, and restart the agent"));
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

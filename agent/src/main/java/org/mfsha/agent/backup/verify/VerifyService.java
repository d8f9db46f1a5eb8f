package org.mfsha.agent.backup.verify;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Verification;
import org.mfsha.node.storage.progress.Progress;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Runs replica verifications periodically and on demand, one at a time, on a thread with the lowest CPU priority.
 * Thread-safe.
 */
public final class VerifyService implements AutoCloseable {
    private static final Logger LOG = System.getLogger(VerifyService.class.getName());
    private static final long POLL_INTERVAL_MINUTES = 10;
    private static final long OVERDUE_FACTOR = 3;
    private static final long RETRY_INTERVAL_MILLIS = Duration.ofHours(1).toMillis();

    private final VerifySource source;
    private final Check check;
    private final VerificationLog log;
    private final Progress progress;
    private volatile long intervalMillis;
    private final ScheduledExecutorService executor = Workers.scheduler("verify", Workers.Priority.LOWEST);

    @GuardedBy("this")
    private Run current = new Run(0, new CompletableFuture<>());
    /** Retained because a caller may still poll for its result after the next run has started. */
    @GuardedBy("this")
    private Run previous = current;

    private final long startedAt = System.currentTimeMillis();
    private volatile String lastSkipReason = "";

    private record Run(long number, CompletableFuture<Verification> outcome) {}

    /** Provides access to the standby on this node that is to be verified. */
    public interface VerifySource {
        /** Returns the replica to verify, or empty if this node is not a hot standby that follows a leader. */
        Optional<VerifyTarget> verifyTarget();

        /** Returns whether an operator has paused automatic actions. If so, verifications run only on request. */
        boolean isPaused();

        /** Marks a replica that differs from the leader's metadata as corrupt, so that it is no longer used. */
        void markCorrupt(Path replicaDir);
    }

    /** Performs a single verification. */
    @FunctionalInterface
    public interface Check {
        /** See {@link Verifier#verify}. */
        Verification verify(VerifyTarget target, Supplier<Optional<VerifyTarget>> currentTarget)
                throws InterruptedException;
    }

    /**
     * Creates the service, which schedules no verifications until {@link #start} is called.
     *
     * @param interval the interval between automatic verifications; zero disables them
     * @param progress the object to which the check reports its progress
     */
    public VerifyService(VerifySource source, Check check, VerificationLog log, Duration interval, Progress progress) {
        this.source = source;
        this.check = check;
        this.log = log;
        this.intervalMillis = interval.toMillis();
        this.progress = progress;
    }

    /** Returns the progress of the running verification as text, or empty if there is no progress to report. */
    public Optional<String> progress() {
        return progress.format();
    }

    /** Starts periodic verification. */
    public void start() {
        var _ = executor.scheduleWithFixedDelay(
                this::triggerIfDue, POLL_INTERVAL_MINUTES, POLL_INTERVAL_MINUTES, TimeUnit.MINUTES);
    }

    /** Sets the interval between automatic verifications. Zero disables them. */
    public void reconfigure(Duration interval) {
        intervalMillis = interval.toMillis();
    }

    /** Returns the replica to verify, or empty if this node is not a hot standby that follows a leader. */
    public Optional<VerifyTarget> verifyTarget() {
        return source.verifyTarget();
    }

    /**
     * Starts a verification unless one is already running.
     *
     * @return the number of the new or running verification, for {@link #await}
     */
    public synchronized long trigger() {
        if (current.number() == 0 || current.outcome().isDone()) {
            Run run = new Run(current.number() + 1, new CompletableFuture<>());
            previous = current;
            current = run;
            executor.execute(() -> execute(run));
        }
        return current.number();
    }

    /**
     * Waits for the result of a verification.
     *
     * @return empty if the verification is still running after the timeout
     * @throws IOException if the number is unknown, or the verification was aborted because the agent is stopping
     */
    public Optional<Verification> await(long number, Duration timeout) throws IOException, InterruptedException {
        Run run;
        synchronized (this) {
            run = previous.number() == number ? previous : current;
        }
        if (run.number() != number) {
            throw new IOException(
                    "the result of verification " + number + " is no longer available; run `mfsha verify` again");
        }
        try {
            return Optional.of(run.outcome().get(timeout.toMillis(), TimeUnit.MILLISECONDS));
        } catch (TimeoutException e) {
            return Optional.empty();
        } catch (ExecutionException e) {
            throw new IOException(Failures.causeMessage(e), e);
        }
    }

    /** Returns the current problems that need the operator's attention. */
    public List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        log.last().ifPresent(last -> {
            switch (last.result()) {
                // The differences contain file names and extended attributes. The text names their sections.
                case DIFFERENT ->
                    problems.add(ProblemId.REPLICA_DIFFERS.local(
                            "its " + last.text(),
                            "the agent has quarantined that replica, and replaces it."
                                    + " `mfsha history` shows the differences",
                            "check the host for disk or memory faults, and run `mfsha verify` after the"
                                    + " leader's next save"));
                case FAILED ->
                    problems.add(ProblemId.VERIFICATION_FAILED.local(
                            "could not verify its replica", last.text(), "fix the cause, then run `mfsha verify`"));
                default -> {}
            }
        });
        overdueProblem().ifPresent(problems::add);
        return List.copyOf(problems);
    }

    /**
     * Returns a problem if verification has been skipped for several intervals, for example because the leader had no
     * checkpoint to compare with.
     */
    private Optional<Problem> overdueProblem() {
        long since = Math.max(
                startedAt,
                log.last().map(last -> last.finishedAt().toEpochMilli()).orElse(0L));
        long millis = System.currentTimeMillis() - since;
        boolean overdue = intervalMillis > 0 && millis > OVERDUE_FACTOR * intervalMillis && !lastSkipReason.isEmpty();
        return overdue && source.verifyTarget().isPresent()
                ? Optional.of(ProblemId.VERIFICATION_FAILED.local(
                        "its replica has not been verified for "
                                + Duration.ofMillis(millis).toHours() + " h",
                        lastSkipReason,
                        "run `mfsha verify`"))
                : Optional.empty();
    }

    private void triggerIfDue() {
        boolean due = log.last()
                .map(last -> System.currentTimeMillis() - last.finishedAt().toEpochMilli()
                        >= (last.result() == Verification.Result.FAILED
                                ? Math.min(RETRY_INTERVAL_MILLIS, intervalMillis)
                                : intervalMillis))
                .orElse(true);
        if (intervalMillis > 0
                && due
                && !source.isPaused()
                && source.verifyTarget().isPresent()) {
            trigger();
        }
    }

    private void execute(Run run) {
        try {
            Optional<VerifyTarget> target = source.verifyTarget();
            run.outcome().complete(target.isPresent() ? verify(target.get()) : noTargetResult());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            run.outcome().completeExceptionally(new IOException("the agent is stopping", e));
        } catch (RuntimeException | Error e) {
            LOG.log(Level.ERROR, "verification failed with an internal error", e);
            run.outcome().completeExceptionally(e);
        }
    }

    private static Verification noTargetResult() {
        return new Verification(
                Instant.ofEpochMilli(System.currentTimeMillis()),
                Verification.Result.NOT_COMPARED,
                0,
                "this node is not a hot standby that follows a leader",
                List.of(),
                0);
    }

    private Verification verify(VerifyTarget target) throws InterruptedException {
        Verification verification = check.verify(target, source::verifyTarget);
        switch (verification.result()) {
            case EQUAL ->
                LOG.log(Level.INFO, "verification succeeded: {0} ({1} ms)", verification.text(), verification.millis());
            case NOT_COMPARED -> {
                // The verification is retried every ten minutes, so log a repeated reason only at debug level.
                Level level = verification.text().equals(lastSkipReason) ? Level.DEBUG : Level.INFO;
                LOG.log(level, "replica verification skipped: {0}", verification.text());
                lastSkipReason = verification.text();
            }
            case FAILED -> LOG.log(Level.ERROR, "could not verify the replica: {0}", verification.text());
            case DIFFERENT -> LOG.log(Level.ERROR, "{0}; `mfsha history` shows the differences", verification.text());
        }
        if (verification.result() != Verification.Result.NOT_COMPARED) {
            log.add(verification);
        }
        if (verification.result() == Verification.Result.DIFFERENT) {
            source.markCorrupt(target.replicaDir());
        }
        return verification;
    }

    /** Stops the service and aborts a running verification. */
    @Override
    public void close() {
        executor.shutdownNow();
    }
}

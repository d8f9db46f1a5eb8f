package org.mfsha.agent.leader.tasks;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Retries operations that a leader must complete but that can fail temporarily, for example because the disk is full or
 * nftables is busy. Each operation is retried until it succeeds or this node stops serving. Until then, it is reported
 * to the operator as a problem. Thread-safe.
 */
public final class RetryUntilDone {
    private static final Logger LOG = System.getLogger(RetryUntilDone.class.getName());
    private static final long RETRY_MILLIS = 200;
    private static final String REMEDY = "the agent is retrying; if the problem remains, run `mfsha switchover`";

    private final CountDownLatch stopped;
    private final Map<String, Problem> failures = new ConcurrentHashMap<>();

    /** A single attempt at an operation. */
    public interface Attempt {
        void run() throws IOException;
    }

    /** @param stopped is released when this node stops serving */
    public RetryUntilDone(CountDownLatch stopped) {
        this.stopped = stopped;
    }

    /**
     * Runs an operation until it succeeds or this node stops serving. Does not run it at all if the node has already
     * stopped.
     *
     * @param problem describes the problem while the operation fails; a clause without final punctuation
     */
    public void run(String problem, Attempt attempt) throws InterruptedException {
        run(ProblemId.TASK_FAILED, problem, attempt);
    }

    private void run(ProblemId id, String problem, Attempt attempt) throws InterruptedException {
        for (long wait = 0; !stopped.await(wait, TimeUnit.MILLISECONDS); wait = RETRY_MILLIS) {
            try {
                attempt.run();
                failures.remove(problem);
                return;
            } catch (IOException | RuntimeException e) {
                Problem failure = id.local(problem, Failures.message(e), REMEDY);
                if (!failure.equals(failures.put(problem, failure))) {
                    LOG.log(Level.ERROR, problem + "; retrying", e);
                }
            }
        }
    }

    /**
     * Runs an operation in the background after a delay, and retries it until it succeeds, as
     * {@link #run(String, Attempt)} does.
     */
    public void runAfter(Duration delay, String problem, Attempt attempt) {
        start(delay, ProblemId.TASK_FAILED, problem, attempt);
    }

    /**
     * Runs an operation in the background and retries it until it succeeds. Clients are waiting for the operation, so a
     * failure is reported as an outage.
     */
    public void unblockClients(String problem, Attempt attempt) {
        start(Duration.ZERO, ProblemId.CLIENTS_BLOCKED, problem, attempt);
    }

    private void start(Duration delay, ProblemId id, String problem, Attempt attempt) {
        Workers.startVirtual("retry", () -> {
            if (!stopped.await(delay.toMillis(), TimeUnit.MILLISECONDS)) {
                run(id, problem, attempt);
            }
        });
    }

    /** Returns a problem for each operation that is currently failing. */
    public List<Problem> problems() {
        return failures.values().stream()
                .sorted(Comparator.comparing(Problem::message))
                .toList();
    }
}

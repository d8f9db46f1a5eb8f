package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.Workload;

/**
 * Runs the standard workload continuously on two clients, and asserts that a fault caused no failed operations and no
 * more data loss than permitted.
 */
final class ClientWorkload implements AutoCloseable {
    private static final int WARMUP_OPERATIONS = 100;
    private static final int PROGRESS_OPERATIONS = 30;

    /**
     * If a host fails within this time after acknowledging an operation, the changelog entry may not have been
     * replicated yet.
     */
    private static final long LOSS_WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /**
     * The lease duration plus the guard's reaction time. A frozen or partitioned host may acknowledge operations for
     * this long after the fault.
     */
    private static final long LEASE_NANOS = TimeUnit.MILLISECONDS.toNanos(800);

    /** Upper bound on the time added to both windows if the test machine itself stalled. */
    private static final long MAX_SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    private static final long STALL_POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * Multiplier for the longest observed stall. An agent and its mfsmaster may have waited for the CPU one after the
     * other, each more than once.
     */
    private static final int STALL_FACTOR = 4;

    /**
     * This is long because MooseFS blocks a write on a chunk lock left behind by a connection that was reset
     * (docs/reference/moosefs-defects.md, "Interrupted operations").
     */
    private static final Duration HUNG_OPERATION_TIMEOUT = Duration.ofMinutes(3);

    /** Throttles the workload, because the test machine has few CPUs and throughput is not under test. */
    private static final Duration THINK_TIME = Duration.ofMillis(25);

    private final Workload workload;
    private final Thread stallDetector =
            Thread.ofPlatform().daemon().name("standstill").unstarted(this::measureMachineStalls);
    private volatile long maxStallNanos;

    ClientWorkload(Cluster cluster) throws IOException, InterruptedException, TimeoutException {
        workload = Workload.standard(cluster.lab(), "load", 1, THINK_TIME);
        awaitProgress(WARMUP_OPERATIONS);
        stallDetector.start();
    }

    /** Measures stalls of the test machine by recording the longest wake-up delay of this thread. */
    private void measureMachineStalls() {
        for (long last = System.nanoTime(); !Thread.interrupted(); ) {
            LockSupport.parkNanos(STALL_POLL_INTERVAL_NANOS);
            long now = System.nanoTime();
            maxStallNanos = Math.max(maxStallNanos, now - last - STALL_POLL_INTERVAL_NANOS);
            last = now;
        }
    }

    /** Waits until every load has completed further operations. */
    void awaitProgress() throws IOException, InterruptedException, TimeoutException {
        awaitProgress(PROGRESS_OPERATIONS);
    }

    private void awaitProgress(int operations) throws IOException, InterruptedException, TimeoutException {
        workload.awaitProgress(System.nanoTime(), operations, Duration.ofMinutes(1));
    }

    /** Waits until the loads make progress again, then prints how long they were stalled since the given time. */
    void printStalls(String scenario, long sinceNanos) throws IOException, InterruptedException, TimeoutException {
        awaitProgress();
        long now = System.nanoTime();
        System.out.println(
                scenario + ": metadata operations stalled for " + millis(workload.metadataStats(sinceNanos, now))
                        + " ms, data operations for " + millis(workload.dataStats(sinceNanos, now)) + " ms");
    }

    private static long millis(LoadStats stats) {
        return TimeUnit.NANOSECONDS.toMillis(stats.stallNanos());
    }

    /**
     * Asserts that the loads make progress, that no operation has failed since the fault, and that no acknowledged
     * operation was lost.
     */
    void assertNothingLostSince(long faultNanos) throws IOException, InterruptedException, TimeoutException {
        assertNoErrorsOrUnexpectedLossSince(faultNanos, (missing, slackNanos) -> false);
    }

    /**
     * Like {@link #assertNothingLostSince}, but permits the loss of the last operations that the failed host
     * acknowledged.
     */
    void assertOnlyLastOperationsLostSince(long faultNanos) throws IOException, InterruptedException, TimeoutException {
        assertNoErrorsOrUnexpectedLossSince(
                faultNanos,
                (missing, slackNanos) -> missing.acknowledgedNanos() - faultNanos >= -LOSS_WINDOW_NANOS - slackNanos
                        && missing.writtenNanos() - faultNanos <= LEASE_NANOS + slackNanos);
    }

    /**
     * Like {@link #assertNothingLostSince}, but permits the loss of the last operations before the fault. Operations
     * acknowledged after the fault must not be lost.
     */
    void assertNothingLostAfter(long faultNanos) throws IOException, InterruptedException, TimeoutException {
        assertNoErrorsOrUnexpectedLossSince(
                faultNanos,
                (missing, slackNanos) -> missing.acknowledgedNanos() - faultNanos >= -LOSS_WINDOW_NANOS - slackNanos
                        && missing.writtenNanos() - faultNanos <= 0);
    }

    /** Asserts that no resent request has failed. A takeover by a synchronous standby guarantees that. */
    void assertNoFalseErrorsSince(long faultNanos) {
        long now = System.nanoTime();
        LoadStats stats = workload.metadataStats(faultNanos, now).merge(workload.dataStats(faultNanos, now));
        assertThat(stats.repeated()).as("false errors of resent requests").isZero();
    }

    /** Decides whether the loss of an acknowledged operation is permitted. */
    private interface PermittedLoss {
        boolean covers(Anomaly missing, long slackNanos);
    }

    /**
     * Runs the whole verification before the first assertion, so that losses from one test are not reported by the
     * next.
     */
    private void assertNoErrorsOrUnexpectedLossSince(long faultNanos, PermittedLoss permittedLoss)
            throws IOException, InterruptedException, TimeoutException {
        awaitProgress();
        long now = System.nanoTime();
        List<Anomaly> missing = workload.verify(HUNG_OPERATION_TIMEOUT);
        long slack = Math.min(MAX_SLACK_NANOS, STALL_FACTOR * maxStallNanos);
        // AssertJ's SoftAssertions would need seconds of CPU time to generate its classes.
        assertAll(
                () -> assertThat(workload.metadataStats(faultNanos, now).errors())
                        .as("failed metadata operations")
                        .isEmpty(),
                () -> assertThat(workload.dataStats(faultNanos, now).errors())
                        .as("failed data operations")
                        .isEmpty(),
                () -> assertThat(unexpectedLosses(missing, permittedLoss, slack, faultNanos))
                        .as(Cluster.SAFETY_VIOLATION
                                + ": acknowledged operations that were lost; the longest stall of the test machine was "
                                + TimeUnit.NANOSECONDS.toMillis(maxStallNanos) + " ms")
                        .isEmpty());
        maxStallNanos = 0;
    }

    private static List<String> unexpectedLosses(
            List<Anomaly> missing, PermittedLoss permittedLoss, long slackNanos, long faultNanos) {
        return missing.stream()
                .filter(lost -> !permittedLoss.covers(lost, slackNanos))
                .map(lost -> formatLoss(lost, faultNanos))
                .toList();
    }

    private static String formatLoss(Anomaly lost, long faultNanos) {
        return lost + ", acknowledged " + TimeUnit.NANOSECONDS.toMillis(lost.acknowledgedNanos() - faultNanos)
                + " ms after the fault";
    }

    @Override
    public void close() {
        stallDetector.interrupt();
        workload.close();
    }
}

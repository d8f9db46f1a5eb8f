package org.mfsha.lab.failover;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.assertj.core.api.SoftAssertions;
import org.mfsha.lab.load.Figures;
import org.mfsha.lab.load.Missing;
import org.mfsha.lab.load.Workload;

/** Two applications at work all the time, and what they may and may not notice of a fault. */
final class Applications implements AutoCloseable {
    private static final int WARM_OPERATIONS = 100;
    private static final int PROOF_OPERATIONS = 30;

    /** The line of an operation may not have left a host that stopped this soon after acknowledging it. */
    private static final long EXCUSABLE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** A lease and what the guard needs: a host that was frozen or cut off may acknowledge so long after the fault. */
    private static final long LEASE_NANOS = TimeUnit.MILLISECONDS.toNanos(800);

    /** How much longer both may take at most where the machine itself stood still. */
    private static final long LONGEST_STANDSTILL_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** An agent and its mfsmaster may have waited for the processor one after the other, and each more than once. */
    private static final int STANDSTILLS = 4;

    /** MooseFS lets a write wait for a lock that a connection left which somebody reset (docs/safety.md, Known gaps). */
    private static final Duration HANGING = Duration.ofMinutes(3);

    /** The machine has few processors, and the speed of the work is not the point. */
    private static final Duration REST = Duration.ofMillis(25);

    private final Workload workload;
    private final Thread clock = Thread.ofPlatform().daemon().name("standstill").unstarted(this::watchMachine);
    private volatile long standstillNanos;

    Applications(Cluster cluster) throws IOException, InterruptedException, TimeoutException {
        workload = Workload.standard(cluster.lab(), "load", 1, REST);
        awaitProgress(WARM_OPERATIONS);
        clock.start();
    }

    /** Notes by how much this thread is woken too late. */
    private void watchMachine() {
        for (long last = System.nanoTime(); !Thread.interrupted(); ) {
            LockSupport.parkNanos(LOOK_NANOS);
            long now = System.nanoTime();
            standstillNanos = Math.max(standstillNanos, now - last - LOOK_NANOS);
            last = now;
        }
    }

    /** Waits until both applications have got something done from now on. */
    void awaitProgress() throws IOException, InterruptedException, TimeoutException {
        awaitProgress(PROOF_OPERATIONS);
    }

    private void awaitProgress(int operations) throws IOException, InterruptedException, TimeoutException {
        workload.awaitProgress(System.nanoTime(), operations, Duration.ofMinutes(1));
    }

    /** Prints how long each of them got nothing done since then, once they work again. */
    void tellStalls(String occasion, long sinceNanos) throws IOException, InterruptedException, TimeoutException {
        awaitProgress();
        long now = System.nanoTime();
        System.out.println(occasion + ": metadata stood still for " + millis(workload.metadataFigures(sinceNanos, now))
                + " ms, data for " + millis(workload.dataFigures(sinceNanos, now)) + " ms");
    }

    private static long millis(Figures figures) {
        return TimeUnit.NANOSECONDS.toMillis(figures.stallNanos());
    }

    /** They work again, no operation has failed since then, and everything acknowledged is there. */
    void assertNothingLostSince(long faultNanos) throws IOException, InterruptedException, TimeoutException {
        assertUnharmedSince(faultNanos, (missing, slackNanos) -> false);
    }

    /** The same, but the last operations that a lost host acknowledged may be missing. */
    void assertOnlyLastMomentLostSince(long faultNanos) throws IOException, InterruptedException, TimeoutException {
        assertUnharmedSince(
                faultNanos,
                (missing, slackNanos) -> missing.acknowledgedNanos() - faultNanos >= -EXCUSABLE_NANOS - slackNanos
                        && missing.writtenNanos() - faultNanos <= LEASE_NANOS + slackNanos);
    }

    /** The same, but the last operations before the fault may be missing; nothing that was acknowledged after it. */
    void assertNothingLostAfter(long faultNanos) throws IOException, InterruptedException, TimeoutException {
        assertUnharmedSince(
                faultNanos,
                (missing, slackNanos) -> missing.acknowledgedNanos() - faultNanos >= -EXCUSABLE_NANOS - slackNanos
                        && missing.writtenNanos() - faultNanos <= 0);
    }

    /** Whether something may be missing after the fault. */
    private interface Excuse {
        boolean covers(Missing missing, long slackNanos);
    }

    /** All is looked at before anything is judged, so that one test's losses are not found by the next one. */
    private void assertUnharmedSince(long faultNanos, Excuse excuse)
            throws IOException, InterruptedException, TimeoutException {
        awaitProgress();
        long now = System.nanoTime();
        List<Missing> missing = workload.verify(HANGING);
        long slack = Math.min(LONGEST_STANDSTILL_NANOS, STANDSTILLS * standstillNanos);
        SoftAssertions.assertSoftly(softly -> {
            softly.assertThat(workload.metadataFigures(faultNanos, now).errors())
                    .as("failed metadata operations")
                    .isEmpty();
            softly.assertThat(workload.dataFigures(faultNanos, now).errors())
                    .as("failed data operations")
                    .isEmpty();
            softly.assertThat(unexcused(missing, excuse, slack, faultNanos))
                    .as(Cluster.PROMISE_BROKEN + ": acknowledged and missing, where the machine stood still for "
                            + TimeUnit.NANOSECONDS.toMillis(standstillNanos) + " ms")
                    .isEmpty();
        });
        standstillNanos = 0;
    }

    private static List<String> unexcused(List<Missing> missing, Excuse excuse, long slackNanos, long faultNanos) {
        return missing.stream()
                .filter(lost -> !excuse.covers(lost, slackNanos))
                .map(lost -> told(lost, faultNanos))
                .toList();
    }

    private static String told(Missing lost, long faultNanos) {
        return lost + ", acknowledged " + TimeUnit.NANOSECONDS.toMillis(lost.acknowledgedNanos() - faultNanos)
                + " ms after the fault";
    }

    @Override
    public void close() {
        clock.interrupt();
        workload.close();
    }
}

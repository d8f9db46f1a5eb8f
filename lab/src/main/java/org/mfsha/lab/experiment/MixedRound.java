package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.MixedJobs;
import org.mfsha.lab.system.Await;

/**
 * Runs the {@link MixedJobs} on the hosts of a trio for one fault. The host that the fault hits is their guest, and
 * the two others share all files. Not thread-safe.
 */
final class MixedRound implements AutoCloseable {
    /** The name of the jobs, after their kind. */
    static final String NAME = "mixed";

    private static final Duration TIMEOUT = Duration.ofMillis(OutageBounds.HUNG_OPERATION_MILLIS);

    /** In this time, each mount reads the other's files, and so has them in its cache. */
    private static final Duration WORK = Duration.ofSeconds(1);

    private static final Duration GUEST_PAUSE = Duration.ofMillis(200);

    private final MixedJobs jobs;

    /**
     * Starts the jobs, and returns when the fault is due.
     *
     * @param number differs from that of all earlier rounds
     * @param commitGap see {@link MixedJobs#MixedJobs}
     * @param observer receives the operations of all hosts but the guest
     * @param guestObserver receives those of the guest
     */
    MixedRound(
            Lab lab,
            String guest,
            int number,
            long seed,
            Duration commitGap,
            Consumer<Completion> observer,
            Consumer<Completion> guestObserver)
            throws IOException, InterruptedException, TimeoutException {
        lab.awaitChunkserverDisks(TIMEOUT);
        SequencedMap<String, Path> mounts = new LinkedHashMap<>();
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            if (!host.name().equals(guest)) {
                mounts.put(host.name(), lab.mount(host.name()));
            }
        }
        Path guestMount = lab.mount(guest);
        jobs = new MixedJobs(lab, mounts, NAME + "." + number, seed, commitGap, observer);
        jobs.addGuest(guestMount, GUEST_PAUSE, guestObserver);
        jobs.awaitWork(WORK, TIMEOUT);
    }

    /** Waits until all jobs work again without the guest, but returns after the limit even if they do not. */
    void awaitResumption(Duration limit) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        var _ = Await.lastValue(limit, () -> jobs.haveWorkedSince(startNanos), Boolean::booleanValue);
    }

    /** Waits until all jobs have worked again, and returns their results. Call this when the fault has ended. */
    MixedJobs.Report verify() throws IOException, InterruptedException, TimeoutException {
        jobs.awaitWork(WORK, TIMEOUT);
        return jobs.verify(TIMEOUT);
    }

    /** Returns the violations in a report, except for those of its {@link MixedJobs.Report#models}. */
    static List<Violation> violations(MixedJobs.Report report) {
        List<Violation> violations = new ArrayList<>();
        report.missing().forEach(lost -> violations.add(new Violation(Rule.NO_ACKNOWLEDGED_LOSS, lost.toString())));
        report.counterReads()
                .lasting()
                .forEach(read -> violations.add(new Violation(Rule.NO_STALE_READS, read.toString())));
        return violations;
    }

    /** Adds the counts of a report to a result, except for those of its {@link MixedJobs.Report#models}. */
    static RoundResult withCounts(RoundResult result, MixedJobs.Report report) {
        return result.with(report.toJson())
                .with("counter_reads", report.counterReads().total())
                .with("corrected_stale_reads", report.counterReads().corrected())
                .with("lasting_stale_reads", report.counterReads().lasting().size())
                .with(report.lines())
                .with("missing", report.missing().stream().map(Object::toString).toList());
    }

    @Override
    public void close() {
        jobs.close();
    }
}

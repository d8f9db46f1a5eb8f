package org.mfsha.lab.experiment;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.lab.experiment.Observation.InjectedFault;
import org.mfsha.lab.experiment.Observation.SlowOperation;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.Workload;
import org.mfsha.moosefs.takeover.clients.InheritedState;

/**
 * Compares the waits of a round with the {@link OutageBounds}. No bound applies to the mounts on the candidates,
 * because faults freeze or isolate their hosts.
 */
final class OutageChecker {
    private static final String INBOX_JOB = "inbox-" + Observer.NAME;

    /** The jobs on the clients that keep writing to their files. No lost mount can have locked these. */
    private static final Set<String> WRITING_JOBS = Set.of(
            "images-" + Observer.NAME,
            "idle-" + Observer.NAME,
            "appends-" + Observer.NAME,
            "data-" + Observer.NAME,
            INBOX_JOB,
            Observer.COUNTER_JOB);

    private final Observation observation;
    private final List<InjectedFault> faults;
    private final Verdict verdict;
    private final long metadataMillis;
    private final long lockMillis;
    private final long dataMillis;

    /** A wait that is added to a bound if the symptom fits, and if a fault permits the case. */
    private record Extension(Permitted reason, long millis, boolean fitsSymptom) {}

    /** Prepares the check. The parameters are those of {@link InvariantChecker#check}. */
    OutageChecker(Observation observation, long replayMillis, Verdict verdict) {
        this.observation = observation;
        this.faults = observation.faults();
        this.verdict = verdict;
        boolean hadTakeover = observation.hadExpectedTakeover();
        this.metadataMillis = OutageBounds.metadataMillis(faults, hadTakeover, replayMillis);
        this.dataMillis = OutageBounds.dataMillis(faults, hadTakeover, replayMillis);
        // After a takeover, a file lock waits for the appends and writes of its mount (docs/internals/recovery.md).
        this.lockMillis = hadTakeover ? dataMillis : metadataMillis;
    }

    /**
     * Adds the waits that exceed their bounds to the verdict.
     *
     * @param hasSharedLock see {@link OrphanedLocks#hasSharedLock}
     */
    void check(boolean hasSharedLock) {
        checkLoad("metadata", observation.metadata(), metadataMillis);
        checkLoad(
                "data",
                observation.data(),
                dataMillis,
                lostWriteEnd(),
                backlog(observation.data().slowestNanos()));
        for (SlowOperation slow : observation.slowDataOperations()) {
            checkBound(
                    slow.completion().operation() + " took ",
                    slow.completion().nanos(),
                    dataMillis,
                    lostWriteEnd(),
                    backlog(slow.completion().nanos()),
                    missedWakeUp(slow.completion().operation().path().contains("-shared")),
                    orphanedLock(slow.hasOrphanedLock()));
        }
        checkSlowestOperation(
                observation.locks(), lockMillis, backlog(observation.locks().slowestNanos()));
        observation.jobs().slowestMillis().forEach((job, millis) -> checkJob(job, millis * 1_000_000, hasSharedLock));
    }

    private void checkJob(String job, long nanos, boolean hasSharedLock) {
        String subject = "an operation of the job " + job + " took ";
        long cutMillis = OutageBounds.cutMillis(faults);
        boolean hitsNodeWithChunkserver = faults.stream()
                .anyMatch(fault -> fault.hasChunkserver() && fault.kind().role != Topology.Role.CHUNKSERVER);
        if (job.startsWith(Workload.UNRELATED + "client")) {
            checkBound(subject, nanos, metadataMillis);
        } else if (job.equals(Workload.UNRELATED + MovingService.NAME)) {
            checkBound(subject, nanos, OutageBounds.UNRELATED_MILLIS);
        } else if (job.equals(Workload.UNRELATED + RemoteJobs.NAME)) {
            checkBound(subject, nanos, cutMillis + metadataMillis);
        } else if (cutMillis > 0 && (job.equals(Observer.COUNTER_JOB) || job.endsWith(RemoteJobs.NAME))) {
            checkBound(subject, nanos, dataMillis, orphanedLock(true));
        } else if (hasSharedLock && WRITING_JOBS.contains(job)) {
            var snapshot = new Extension(Permitted.SNAPSHOT_LOCK, InheritedState.MAX_WRITE_SECONDS * 1_000, true);
            checkBound(subject, nanos, dataMillis, snapshot, lostWriteEnd(), backlog(nanos));
        } else if (hitsNodeWithChunkserver && WRITING_JOBS.contains(job)) {
            // Only the appends have chunks with several writers.
            checkBound(
                    subject,
                    nanos,
                    dataMillis,
                    lostWriteEnd(),
                    backlog(nanos),
                    missedWakeUp(job.startsWith("appends")));
        } else if (WRITING_JOBS.contains(job) && faults.stream().noneMatch(OutageBounds::mayOrphanChunkLock)) {
            checkBound(
                    subject, nanos, dataMillis, lostWriteEnd(), backlog(nanos), missedWakeUp(!job.equals(INBOX_JOB)));
        }
    }

    private Extension lostWriteEnd() {
        return new Extension(
                Permitted.LOST_WRITE_END,
                OutageBounds.LOST_WRITE_END_MILLIS,
                !observation.missing().isEmpty());
    }

    /** Applies only to a wait that the appends have had too. */
    private Extension backlog(long nanos) {
        long appendMillis = observation.jobs().slowestMillis("appends");
        return new Extension(
                Permitted.APPEND_BACKLOG,
                OutageBounds.APPEND_BACKLOG_MILLIS,
                nanos / 1_000_000 <= appendMillis + OutageBounds.MACHINE_SLACK_MILLIS);
    }

    private static Extension missedWakeUp(boolean fitsSymptom) {
        return new Extension(Permitted.MISSED_WAKE_UP, OutageBounds.MISSED_WAKE_UP_MILLIS, fitsSymptom);
    }

    private static Extension orphanedLock(boolean fitsSymptom) {
        return new Extension(Permitted.ORPHANED_CHUNK_LOCK, OutageBounds.CHUNK_LOCK_MILLIS, fitsSymptom);
    }

    private void checkLoad(String subject, LoadStats stats, long boundMillis, Extension... extensions) {
        checkBound(subject + " operations stalled for ", stats.stallNanos(), boundMillis, extensions);
        checkSlowestOperation(stats, boundMillis, extensions);
    }

    private void checkSlowestOperation(LoadStats stats, long boundMillis, Extension... extensions) {
        checkBound(stats.slowestOperation() + " took ", stats.slowestNanos(), boundMillis, extensions);
    }

    /** A wait beyond the bound counts for the first extension that, with those before it, makes the bound suffice. */
    private void checkBound(String subject, long nanos, long boundMillis, Extension... extensions) {
        long millis = nanos / 1_000_000;
        if (millis <= boundMillis) {
            return;
        }
        long limitMillis = boundMillis;
        for (Extension extension : Stream.of(extensions).filter(this::applies).toList()) {
            limitMillis += extension.millis();
            if (millis <= limitMillis) {
                verdict.count(extension.reason(), 1);
                return;
            }
        }
        verdict.reject(Rule.OUTAGE_IS_BOUNDED, subject + millis + " ms, expected at most " + limitMillis + " ms");
    }

    private boolean applies(Extension extension) {
        return extension.fitsSymptom() && observation.permits(extension.reason());
    }
}

package org.mfsha.lab.experiment;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.experiment.JobRecorder.Jobs;
import org.mfsha.lab.experiment.Schedule.PlannedFault;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.CounterLoad;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.ModelWorkload;
import org.mfsha.lab.load.Workload;

/**
 * The observations of one round, from its start until the workload has been verified. Times are values of
 * {@link System#nanoTime()}.
 *
 * @param faults the injected faults, in order of their start times
 * @param steadyStateNanos when the cluster was back in a steady state
 * @param metadata the statistics of the metadata load; {@code data} and {@code locks} are those of the other loads
 * @param slowDataOperations if a fault may orphan a chunk lock, the slow data operations, including those that
 *     completed while the verification waited for them; otherwise empty
 * @param missing the acknowledged operations that were lost
 * @param lockViolations the locks that were granted to a client while another client held them
 * @param counterReads the reads of the counters since the previous round
 * @param models the results of the jobs that have a model, since the previous round
 * @param damagedChunks the chunks whose copies on the disks are missing or differ
 * @param jobs the errors and delays on all mounts since the previous round
 * @param refusals the messages of the errors that the takeover history names as refusals of possibly resent requests
 */
record Observation(
        List<InjectedFault> faults,
        long steadyStateNanos,
        LoadStats metadata,
        LoadStats data,
        LoadStats locks,
        List<SlowOperation> slowDataOperations,
        List<Anomaly> missing,
        List<Anomaly> lockViolations,
        CounterLoad.Reads counterReads,
        ModelWorkload.Report models,
        List<String> damagedChunks,
        Jobs jobs,
        List<String> refusals,
        LeaderHistory leaderHistory,
        ObservedMasters observedMasters) {
    /**
     * A fault that has been injected and reverted, with the settings of the cluster. No part is a report of mfsha.
     *
     * @param startNanos when the injection started
     * @param effectiveNanos when the fault had certainly taken effect
     * @param revertedNanos when the fault had been reverted
     * @param host the host that had the fault's role
     * @param hasChunkserver whether the fault's host runs a chunkserver
     * @param smallSite whether the candidates are the chunkservers, so that a chunk often has only one current copy
     * @param slowChunkservers whether the lab delays the chunkservers' writes or replies
     * @param powerOffNanos when candidates lost power since the injection started, oldest first
     */
    record InjectedFault(
            PlannedFault planned,
            long startNanos,
            long effectiveNanos,
            long revertedNanos,
            Replication replication,
            String host,
            boolean hasChunkserver,
            boolean smallSite,
            boolean slowChunkservers,
            List<Long> powerOffNanos) {
        FaultKind kind() {
            return planned.kind();
        }

        /**
         * Returns whether a chunkserver may be unavailable during the fault. A second owner of the virtual IP resets
         * the connections of chunkservers too, which delays clients only at a small site.
         */
        boolean disablesChunkserver() {
            return planned.kind().disablesChunkserver()
                    || hasChunkserver
                    || (smallSite && planned.kind().outage == FaultKind.Outage.REFUSAL);
        }
    }

    /**
     * A data operation that may have exceeded its bound.
     *
     * @param hasOrphanedLock whether the changelog shows that a lock on the file's chunk was orphaned in this round
     */
    record SlowOperation(Completion completion, boolean hasOrphanedLock) {}

    /**
     * The leader changes of a round, as reported by the agents.
     *
     * @param leader the leader after the round
     * @param takeovers the round's takeovers in which the new leader started serving
     * @param leaders the leader before the round and all later leaders in epoch order, including those that never
     *     served
     * @param lastListeningNanos when the mfsmaster of the last takeover started listening, or 0 if there was no
     *     takeover
     * @param lostPaths the paths, relative to the mount point, that rejoining hosts reported as lost in these takeovers
     */
    record LeaderHistory(
            String leader,
            List<TakeoverInfo> takeovers,
            List<String> leaders,
            long lastListeningNanos,
            Set<String> lostPaths) {}

    /**
     * The hosts that were observed serving during a round, independently of mfsha.
     *
     * @param inCapture from the packet capture: the last host that replied before the round, and all hosts that replied
     *     since, in order
     * @param onHosts the hosts that were able to serve in at least one poll
     * @param concurrentMasters a description of each case in which two hosts were able to serve at the same time
     */
    record ObservedMasters(List<String> inCapture, Set<String> onHosts, List<String> concurrentMasters) {}

    /** Returns the start time of the first fault. */
    long startNanos() {
        return faults.getFirst().startNanos();
    }

    /** Returns whether one of the faults permits a case. */
    boolean permits(Permitted reason) {
        return faults.stream().anyMatch(reason::appliesTo);
    }

    /** Returns whether a takeover has occurred, and a fault explains it. Any other takeover excuses nothing. */
    boolean hadExpectedTakeover() {
        return faults.stream().anyMatch(OutageBounds::mayReplaceLeader)
                && !leaderHistory.takeovers().isEmpty();
    }

    /** Returns the combined statistics of all loads. */
    LoadStats combinedStats() {
        return metadata.merge(data).merge(locks);
    }

    /** Converts the observations and the verdict into the round's result. */
    RoundResult result(List<String> steps, String description, Verdict verdict) {
        long revertedNanos =
                faults.stream().mapToLong(InjectedFault::revertedNanos).max().orElseThrow();
        int takeovers = leaderHistory.takeovers().size();
        List<Anomaly> lost =
                Stream.concat(missing.stream(), lockViolations.stream()).toList();
        return new RoundResult(steps, description, metadata, data, combinedStats(), lost, verdict.violations())
                .withPermitted(verdict.permitted())
                .with("errors", jobs.errors().size())
                .with("errors_by_errno", jobs.errorsByErrno())
                .with("refusals", refusals)
                .with("counter_reads", counterReads.total())
                .with("corrected_stale_reads", counterReads.corrected())
                .with(
                        "lasting_stale_reads",
                        counterReads.lasting().stream().map(Object::toString).toList())
                .with(models)
                .with("damaged_chunks", damagedChunks)
                .with("slowest_by_job_ms", jobs.slowestMillis())
                .with("worst_operation_ms", jobs.slowestMillis(""))
                .with("unrelated_operation_ms", jobs.slowestMillis(Workload.UNRELATED))
                .with("faults", faults.size())
                .with("takeovers", takeovers)
                // Unnecessary takeovers do little harm, but should not occur.
                .with("uncalled_takeovers", faults.stream().anyMatch(OutageBounds::mayCauseTakeover) ? 0 : takeovers)
                .with("recovery_ms", (steadyStateNanos - revertedNanos) / 1_000_000);
    }
}

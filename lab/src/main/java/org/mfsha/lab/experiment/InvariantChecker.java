package org.mfsha.lab.experiment;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.mfsha.lab.experiment.Observation.InjectedFault;
import org.mfsha.lab.experiment.Observation.LeaderHistory;
import org.mfsha.lab.experiment.Observation.ObservedMasters;
import org.mfsha.lab.experiment.Observation.SlowOperation;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.Finding;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.Workload;
import org.mfsha.moosefs.takeover.clients.InheritedState;

/** Checks the observations of a round against mfsha's guarantees and returns the violations. */
final class InvariantChecker {
    /**
     * The errors that an application gets for an inode whose creation was lost with a leader. The client's kernel still
     * caches the inode, so the application gets a stale handle or a missing file. If the new master reuses the inode
     * number of a lost directory for another directory, the kernel treats them as the same and reports that it already
     * exists. A write to a lost inode fails with a bad descriptor (write_worker in writedata.c, 3.0.117).
     * After a lost removal, the directory is not empty.
     */
    private static final List<String> LOST_INODE_ERRORS = List.of(
            "FileAlreadyExistsException",
            "NoSuchFileException",
            "Stale file handle",
            "Bad file descriptor",
            "DirectoryNotEmptyException");

    /** The proxy may refuse requests as possibly resent in one of this many takeovers. */
    private static final int TAKEOVERS_PER_REFUSAL = 20;

    /**
     * A mount closes its connection after 10 s of silence, which can begin a second before its request (mastercomm.c,
     * fs_receive_thread, 3.0.117 to 4.59.2).
     */
    private static final long RECONNECTION_NANOS = 9_000_000_000L;

    private static final String INBOX_JOB = "inbox-" + Observer.NAME;

    /** The jobs on the clients that keep writing to their files. No lost mount can have locked these. */
    private static final Set<String> WRITING_JOBS = Set.of(
            "images-" + Observer.NAME,
            "idle-" + Observer.NAME,
            "appends-" + Observer.NAME,
            "data-" + Observer.NAME,
            INBOX_JOB,
            Observer.COUNTER_JOB);

    private InvariantChecker() {}

    /**
     * Checks the guarantees that apply under any fault: no acknowledged operation is lost, each lock has only one
     * holder, and applications get no errors.
     *
     * @param faultNanos the time of the fault ({@link System#nanoTime()})
     * @param permittedLoss tests whether a loss is permitted. If any loss is, errors that are typical of a lost inode
     *     are permitted too
     */
    static List<Violation> checkGuarantees(
            long faultNanos,
            List<Anomaly> missing,
            List<Anomaly> lockViolations,
            List<String> errors,
            Predicate<Anomaly> permittedLoss) {
        List<Violation> violations = new ArrayList<>();
        missing.stream()
                .filter(permittedLoss.negate())
                .forEach(lost -> violations.add(new Violation(Rule.NO_ACKNOWLEDGED_LOSS, describe(lost, faultNanos))));
        lockViolations.stream()
                .filter(permittedLoss.negate())
                .forEach(lost -> violations.add(new Violation(Rule.LOCKS_ARE_EXCLUSIVE, describe(lost, faultNanos))));
        boolean hasPermittedLoss =
                Stream.concat(missing.stream(), lockViolations.stream()).anyMatch(permittedLoss);
        errors.stream()
                .filter(error -> !hasPermittedLoss || LOST_INODE_ERRORS.stream().noneMatch(error::contains))
                .forEach(error -> violations.add(new Violation(Rule.NO_ERRORS, error)));
        return violations;
    }

    private static String describe(Anomaly lost, long faultNanos) {
        long millis = (lost.acknowledgedNanos() - faultNanos) / 1_000_000;
        return String.format(Locale.ROOT, "%s (acknowledged %+d ms from the fault)", lost, millis);
    }

    /**
     * Returns the lost operations, damaged chunks, stale reads and errors that no guarantee permits. These rules also
     * apply to plain MooseFS.
     */
    static List<Violation> dataViolations(Observation observation) {
        List<Violation> violations = checkGuarantees(
                observation.startNanos(),
                observation.missing(),
                observation.lockViolations(),
                observation.jobs().withoutInterruptedSnapshots().failures().stream()
                        .filter(error -> !observation.refusals().contains(error))
                        .filter(error -> !(hadTakeover(observation) && RemoteJobs.isOvertakenAppend(error)))
                        .toList(),
                lost -> isPermittedLoss(lost, observation));
        observation.damagedChunks().forEach(chunk -> violations.add(new Violation(Rule.CHUNKS_ARE_INTACT, chunk)));
        observation.counterReads().lasting().stream()
                .filter(read -> !mayStayStale(read.host().equals(RemoteJobs.HOST), read.cachedNanos(), observation))
                .forEach(read -> violations.add(new Violation(Rule.NO_STALE_READS, read.toString())));
        observation.models().violations().stream()
                .filter(finding -> !isPermitted(finding, observation))
                .forEach(finding -> violations.add(new Violation(Rule.RESULTS_MATCH_MODEL, finding.toString())));
        return violations;
    }

    /**
     * Checks the frequency of refusals in a run. One more is permitted, because it can occur in the first takeovers.
     *
     * @param rounds the number of rounds so far in which the proxy refused a request as possibly resent
     */
    static Optional<Violation> checkRefusals(long rounds, long takeovers) {
        return rounds <= 1 + takeovers / TAKEOVERS_PER_REFUSAL
                ? Optional.empty()
                : Optional.of(new Violation(
                        Rule.REFUSALS_ARE_RARE,
                        "EIO in " + rounds + " of " + takeovers + " takeovers, expected in at most 1 of "
                                + TAKEOVERS_PER_REFUSAL));
    }

    /**
     * Returns all invariant violations in a round of a chaos run. No outage bound applies to the mounts on the
     * candidates, because faults freeze or isolate their hosts.
     *
     * @param replayMillis the time that an mfsmaster starting from disk needs to replay earlier bulk operations
     * @param hasSharedLock see {@link OrphanedLocks#hasSharedLock}
     */
    static List<Violation> violations(Observation observation, long replayMillis, boolean hasSharedLock) {
        List<Violation> violations = dataViolations(observation);
        checkSingleMaster(observation, violations);
        observation.jobs().errors().stream()
                .filter(error -> error.outcome() == Completion.Outcome.REPEATED)
                .filter(error -> !mayLackReplyRecords(observation) && !mayBypassRecovery(error.nanos(), observation))
                .forEach(error -> violations.add(new Violation(Rule.NO_FALSE_ERRORS, error.message())));
        boolean hadTakeover = hadTakeover(observation);
        long metadataMillis = OutageBounds.metadataMillis(observation.faults(), hadTakeover, replayMillis);
        long dataMillis = OutageBounds.dataMillis(observation.faults(), hadTakeover, replayMillis)
                + (observation.missing().isEmpty() ? 0 : OutageBounds.LOST_WRITE_END_MILLIS);
        checkOutage("metadata", observation.metadata(), metadataMillis, violations);
        checkOutage("data", observation.data(), dataMillis, violations);
        for (SlowOperation slow : observation.slowDataOperations()) {
            boolean mayMissWakeUp = slow.completion().operation().path().contains("-shared")
                    && observation.faults().stream().anyMatch(OutageBounds::mayOrphanChunkLock);
            long boundMillis = dataMillis
                    + (slow.hasOrphanedLock() ? OutageBounds.CHUNK_LOCK_MILLIS : 0)
                    + (mayMissWakeUp ? OutageBounds.MISSED_WAKE_UP_MILLIS : 0);
            checkBound(
                    slow.completion().operation() + " took ", slow.completion().nanos(), boundMillis, violations);
        }
        checkSlowestOperation(observation.locks(), metadataMillis, violations);
        boolean hitsNodeWithChunkserver = observation.faults().stream()
                .anyMatch(fault -> fault.hasChunkserver() && fault.planned().kind().role != Topology.Role.CHUNKSERVER);
        long cutMillis = OutageBounds.cutMillis(observation.faults());
        observation.jobs().slowestMillis().forEach((job, millis) -> {
            String subject = "an operation of the job " + job + " took ";
            if (job.startsWith(Workload.UNRELATED + "client")) {
                checkBound(subject, millis * 1_000_000, metadataMillis, violations);
            } else if (job.equals(Workload.UNRELATED + MovingService.NAME)) {
                checkBound(subject, millis * 1_000_000, OutageBounds.UNRELATED_MILLIS, violations);
            } else if (job.equals(Workload.UNRELATED + RemoteJobs.NAME)) {
                checkBound(subject, millis * 1_000_000, cutMillis + metadataMillis, violations);
            } else if (cutMillis > 0 && (job.equals(Observer.COUNTER_JOB) || job.endsWith(RemoteJobs.NAME))) {
                // The cut can lose the reply that grants a chunk lock.
                checkBound(subject, millis * 1_000_000, dataMillis + OutageBounds.CHUNK_LOCK_MILLIS, violations);
            } else if (hasSharedLock && WRITING_JOBS.contains(job)) {
                checkBound(
                        subject, millis * 1_000_000, dataMillis + InheritedState.MAX_WRITE_SECONDS * 1_000, violations);
            } else if (hitsNodeWithChunkserver && WRITING_JOBS.contains(job)) {
                // Only the appends have chunks with several writers.
                long wakeUpMillis = job.startsWith("appends") ? OutageBounds.MISSED_WAKE_UP_MILLIS : 0;
                checkBound(subject, millis * 1_000_000, dataMillis + wakeUpMillis, violations);
            } else if (WRITING_JOBS.contains(job)
                    && observation.faults().stream().noneMatch(OutageBounds::mayOrphanChunkLock)) {
                long wakeUpMillis = job.equals(INBOX_JOB) ? 0 : OutageBounds.MISSED_WAKE_UP_MILLIS;
                checkBound(subject, millis * 1_000_000, dataMillis + wakeUpMillis, violations);
            }
        });
        return violations.stream().distinct().toList(); // A slow operation may also be the slowest of its load.
    }

    /** Only a synchronous standby is sure to have the records, which it keeps in the memory of its agent. */
    private static boolean mayLackReplyRecords(Observation observation) {
        return observation.leaderHistory().takeovers().stream().anyMatch(takeover -> !takeover.hasAllAcked())
                || observation.faults().stream()
                        .map(fault -> fault.planned().kind())
                        .anyMatch(kind -> kind.cutsAllNodes() || kind == FaultKind.AGENTS_RESTARTED);
    }

    private static boolean hadTakeover(Observation observation) {
        return !observation.leaderHistory().takeovers().isEmpty();
    }

    /**
     * A mount misses invalidations if it reconnects without a takeover, as with plain MooseFS. A takeover that may have
     * lost entries may also have lost the lock or the write.
     *
     * @param isRemote whether the mount is on the client that faults cut off
     */
    private static boolean mayStayStale(boolean isRemote, long cachedNanos, Observation observation) {
        boolean stayedConnected = OutageBounds.cutMillis(observation.faults()) > 0 && !isRemote;
        return (!stayedConnected && mayBypassRecovery(cachedNanos, observation))
                || observation.leaderHistory().takeovers().stream().anyMatch(takeover -> !takeover.hasAllAcked());
    }

    /** A lost change explains any later result in its file. A shared file also has the rule of the counters. */
    private static boolean isPermitted(Finding finding, Observation observation) {
        Anomaly wrong = finding.anomaly();
        long cachedNanos = wrong.acknowledgedNanos() - wrong.writtenNanos();
        return isPermittedLoss(wrong, observation)
                || (finding.kind() == Finding.Kind.LASTING_SHARED_READS
                        && mayStayStale(false, cachedNanos, observation));
    }

    /** Returns whether a mount that has waited for this time may have reconnected to the same mfsmaster. */
    private static boolean mayBypassRecovery(long waitedNanos, Observation observation) {
        boolean hadTakeover = hadTakeover(observation);
        return observation.faults().stream()
                .map(fault -> fault.planned().kind().outage)
                .anyMatch(outage -> outage == FaultKind.Outage.REFUSAL
                        || (waitedNanos >= RECONNECTION_NANOS
                                && (!hadTakeover || outage == FaultKind.Outage.PAUSE_AND_TAKEOVER)));
    }

    /**
     * Returns whether the loss of an acknowledged operation is permitted. This requires all of the following: a
     * takeover did not report that it was lossless, the last leader did not acknowledge the operation, and a fault
     * explains the loss.
     */
    private static boolean isPermittedLoss(Anomaly lost, Observation observation) {
        LeaderHistory history = observation.leaderHistory();
        Set<String> names = history.lostPaths();
        boolean listed = names.contains(lost.operation().path())
                || lost.operation().target().filter(names::contains).isPresent();
        return history.takeovers().stream().anyMatch(takeover -> !takeover.hasAllAcked())
                && lost.writtenNanos() - history.lastListeningNanos() <= OutageBounds.REPLY_LATENCY_NANOS
                && observation.faults().stream().anyMatch(fault -> explains(fault, lost, listed));
    }

    /**
     * Returns whether the operation is within the fault's loss window.
     *
     * @param listed whether the old leader listed the loss when it rejoined, which it must unless it lost power
     */
    private static boolean explains(InjectedFault fault, Anomaly lost, boolean listed) {
        List<Long> cuts = fault.powerOffNanos();
        return switch (fault.planned().kind().loss) {
            case NOTHING -> false;
            case AT_FAULT_START -> listed && isUnreplicated(lost, fault.startNanos(), fault.effectiveNanos());
            case DURING_FAULT -> listed && isUnreplicated(lost, fault.startNanos(), fault.revertedNanos());
            case UNREPLICATED -> isUnreplicatedAtFirstCut(lost, fault);
            case UNSYNCED -> cuts.stream().anyMatch(cut -> isUnsynced(lost, cut));
            case UNREPLICATED_THEN_UNSYNCED ->
                isUnreplicatedAtFirstCut(lost, fault) || isUnsynced(lost, cuts.getLast());
        };
    }

    private static boolean isUnreplicatedAtFirstCut(Anomaly lost, InjectedFault fault) {
        return !fault.synchronous()
                && isUnreplicated(
                        lost, fault.startNanos(), fault.powerOffNanos().getFirst());
    }

    /** The leader became unreachable between the two times, and may have served until its lease expired. */
    private static boolean isUnreplicated(Anomaly lost, long fromNanos, long untilNanos) {
        return overlaps(
                lost, fromNanos - OutageBounds.UNREPLICATED_WINDOW_NANOS, untilNanos + OutageBounds.LAST_LEASE_NANOS);
    }

    private static boolean isUnsynced(Anomaly lost, long cutNanos) {
        return overlaps(
                lost, cutNanos - OutageBounds.UNSYNCED_WINDOW_NANOS, cutNanos + OutageBounds.REPLY_LATENCY_NANOS);
    }

    private static boolean overlaps(Anomaly lost, long fromNanos, long untilNanos) {
        return lost.acknowledgedNanos() - fromNanos >= 0 && lost.writtenNanos() - untilNanos <= 0;
    }

    private static void checkSingleMaster(Observation observation, List<Violation> violations) {
        ObservedMasters observed = observation.observedMasters();
        LeaderHistory history = observation.leaderHistory();
        observed.concurrentMasters().forEach(hosts -> violations.add(new Violation(Rule.SINGLE_MASTER, hosts)));
        if (!isSubsequence(observed.inCapture(), history.leaders())) {
            violations.add(new Violation(
                    Rule.SINGLE_MASTER,
                    "hosts that served according to the packet capture, in order: " + observed.inCapture()
                            + "; elected leaders, in order: " + history.leaders()));
        }
        // The applications received replies after the round. If the monitor saw none of them, its findings prove
        // nothing.
        if (observed.inCapture().isEmpty() || !observed.inCapture().getLast().equals(history.leader())) {
            violations.add(new Violation(
                    Rule.MONITOR_SEES_LEADER,
                    history.leader() + " is the leader, but the packet capture shows these serving hosts, in order: "
                            + observed.inCapture()));
        }
        if (!observed.onHosts().contains(history.leader())) {
            violations.add(new Violation(
                    Rule.MONITOR_SEES_LEADER,
                    history.leader() + " is the leader, but polling found only these serving hosts: "
                            + observed.onHosts()));
        }
    }

    /**
     * Returns whether the serving hosts are a subsequence of the leaders, that is, whether each host served as the
     * leader.
     */
    private static boolean isSubsequence(List<String> servers, List<String> leaders) {
        Iterator<String> remainingLeaders = leaders.iterator();
        for (String server : servers) {
            boolean found = false;
            while (!found && remainingLeaders.hasNext()) {
                found = remainingLeaders.next().equals(server);
            }
            if (!found) {
                return false;
            }
        }
        return true;
    }

    private static void checkOutage(String subject, LoadStats stats, long boundMillis, List<Violation> violations) {
        checkBound(subject + " operations stalled for ", stats.stallNanos(), boundMillis, violations);
        checkSlowestOperation(stats, boundMillis, violations);
    }

    private static void checkSlowestOperation(LoadStats stats, long boundMillis, List<Violation> violations) {
        checkBound(stats.slowestOperation() + " took ", stats.slowestNanos(), boundMillis, violations);
    }

    private static void checkBound(String subject, long nanos, long boundMillis, List<Violation> violations) {
        long millis = nanos / 1_000_000;
        if (millis > boundMillis) {
            violations.add(new Violation(
                    Rule.OUTAGE_IS_BOUNDED, subject + millis + " ms, expected at most " + boundMillis + " ms"));
        }
    }
}

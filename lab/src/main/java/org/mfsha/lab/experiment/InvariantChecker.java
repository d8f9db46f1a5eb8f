package org.mfsha.lab.experiment;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.experiment.FaultKind.Loss;
import org.mfsha.lab.experiment.Observation.InjectedFault;
import org.mfsha.lab.experiment.Observation.LeaderHistory;
import org.mfsha.lab.experiment.Observation.ObservedMasters;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.CounterLoad;
import org.mfsha.lab.load.ErrnoNames;
import org.mfsha.lab.load.FileOperation.Kind;
import org.mfsha.lab.load.Finding;
import org.mfsha.lab.load.MixedJobs;
import org.mfsha.lab.load.ModelWorkload;

/**
 * Checks the observations of a round against mfsha's guarantees. A finding is a violation unless a case of {@link
 * Permitted} applies to the injected faults. The agents' reports can only add violations: a permitted loss must be
 * reported, and a takeover must not admit a loss that is not permitted.
 */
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
            "No such file or directory",
            "Stale file handle",
            "Bad file descriptor",
            "DirectoryNotEmptyException");

    /** The proxy may refuse requests as possibly resent in one of this many takeovers. */
    private static final int TAKEOVERS_PER_REFUSAL = 20;

    private static final Set<Kind> REMOVALS = Set.of(Kind.RENAME, Kind.UNLINK, Kind.RMDIR);

    private static final Map<Finding.Kind, Permitted> COMPARED_WITH_CONTROL = Map.of(
            Finding.Kind.CORRECTED_SHARED_READS, Permitted.CORRECTED_SHARED_READS,
            Finding.Kind.LASTING_RESIZED_READS, Permitted.LASTING_RESIZED_READS,
            Finding.Kind.APPEND_GAPS, Permitted.APPEND_GAPS);

    private static final Set<Finding.Kind> CAUSED_BY_STALE_CACHE =
            Set.of(Finding.Kind.LASTING_SHARED_READS, Finding.Kind.WRONG_SHARED_DATABASES);

    private final Observation observation;
    private final Verdict verdict = new Verdict();

    private InvariantChecker(Observation observation) {
        this.observation = observation;
    }

    /**
     * Checks an experiment with a single fault: no acknowledged operation is lost, and applications get no errors.
     *
     * @param faultNanos the time of the fault ({@link System#nanoTime()})
     * @param permittedLoss tests whether a loss is permitted. If any loss is, errors that are typical of a lost inode
     *     are permitted too
     */
    static List<Violation> checkGuarantees(
            long faultNanos, List<Anomaly> missing, List<String> errors, Predicate<Anomaly> permittedLoss) {
        List<Violation> violations = new ArrayList<>();
        missing.stream()
                .filter(permittedLoss.negate())
                .forEach(lost -> violations.add(new Violation(Rule.NO_ACKNOWLEDGED_LOSS, describe(lost, faultNanos))));
        boolean hasPermittedLoss = missing.stream().anyMatch(permittedLoss);
        errors.stream()
                .filter(error -> !hasPermittedLoss || !isLostInodeError(error))
                .forEach(error -> violations.add(new Violation(Rule.NO_ERRORS, error)));
        return violations;
    }

    private static String describe(Anomaly lost, long faultNanos) {
        long millis = (lost.acknowledgedNanos() - faultNanos) / 1_000_000;
        return String.format(Locale.ROOT, "%s (acknowledged %+d ms from the fault)", lost, millis);
    }

    /**
     * Checks the frequency of refusals in a run. One more is permitted, because it can occur in the first takeovers.
     *
     * @param rounds the number of rounds so far in which the proxy refused a request as possibly resent
     * @param takeovers the number of faults so far that may have caused a takeover
     */
    static Optional<Violation> checkRefusals(long rounds, long takeovers) {
        return rounds <= 1 + takeovers / TAKEOVERS_PER_REFUSAL
                ? Optional.empty()
                : Optional.of(new Violation(
                        Rule.REFUSALS_ARE_RARE,
                        "EIO in " + rounds + " of " + takeovers + " takeovers, expected in at most 1 of "
                                + TAKEOVERS_PER_REFUSAL));
    }

    /** Counts the results that the {@link Control} limits, for an experiment that checks the other results itself. */
    static Map<Permitted, Long> controlledCases(ModelWorkload.Report models, CounterLoad.Reads counterReads) {
        var counts = new Verdict();
        counts.count(Permitted.CORRECTED_STALE_READS, counterReads.corrected());
        for (Finding finding : models.findings()) {
            Optional.ofNullable(COMPARED_WITH_CONTROL.get(finding.kind())).ifPresent(row -> counts.count(row, 1));
        }
        return counts.permitted();
    }

    /** Checks the losses, chunks, reads and errors of a round. These rules also apply to plain MooseFS. */
    static Verdict checkData(Observation observation) {
        var checker = new InvariantChecker(observation);
        checker.checkData();
        return checker.verdict;
    }

    /**
     * Checks all invariants in a round of a chaos run.
     *
     * @param replayMillis the time that an mfsmaster starting from disk needs to replay earlier bulk operations
     * @param hasSharedLock see {@link OrphanedLocks#hasSharedLock}
     * @param incidents the lines that {@link org.mfsha.lab.Lab#incidents} has gained in this round
     */
    static Verdict check(Observation observation, long replayMillis, boolean hasSharedLock, List<String> incidents) {
        var checker = new InvariantChecker(observation);
        checker.checkData();
        checker.checkSingleMaster();
        checker.checkFalseErrors();
        checker.checkAdmittedLosses();
        incidents.forEach(checker::checkIncident);
        new OutageChecker(observation, replayMillis, checker.verdict).check(hasSharedLock);
        return checker.verdict;
    }

    private void checkData() {
        observation.missing().forEach(lost -> checkLoss(lost, Rule.NO_ACKNOWLEDGED_LOSS));
        observation.lockViolations().forEach(lost -> checkLoss(lost, Rule.LOCKS_ARE_EXCLUSIVE));
        boolean hasPermittedLoss = !verdict.permitted().isEmpty();
        observation.jobs().errors().stream()
                .filter(error -> error.outcome() == Completion.Outcome.FAILED)
                .forEach(error ->
                        verdict.judge(permittedError(error, hasPermittedLoss), Rule.NO_ERRORS, error.message()));
        observation.damagedChunks().forEach(chunk -> verdict.reject(Rule.CHUNKS_ARE_INTACT, chunk));
        checkCounters(observation.counterReads());
        observation
                .models()
                .findings()
                .forEach(finding ->
                        verdict.judge(permittedFinding(finding), Rule.RESULTS_MATCH_MODEL, finding.toString()));
    }

    /** The increment after a stale read refreshes the mount's cache, so a loss explains no second one in that file. */
    private void checkCounters(CounterLoad.Reads reads) {
        verdict.count(Permitted.CORRECTED_STALE_READS, reads.corrected());
        Set<List<String>> stale = new HashSet<>();
        for (CounterLoad.StaleRead read : reads.lasting()) {
            boolean isFirst = stale.add(List.of(read.host(), read.path()));
            verdict.judge(
                    permittedStaleRead(read.host().equals(RemoteJobs.HOST), read.cachedNanos())
                            .filter(reason -> isFirst || reason != Permitted.STALE_READ_AFTER_LOSS),
                    Rule.NO_STALE_READS,
                    read.toString());
        }
    }

    private void checkLoss(Anomaly lost, Rule rule) {
        boolean isUnreported = permittedLoss(lost, _ -> true).isPresent();
        verdict.judge(
                reportedLoss(lost),
                rule,
                describe(lost, observation.startNanos()) + (isUnreported ? ", and the history denies it" : ""));
    }

    private Optional<Permitted> permittedLoss(Anomaly lost, Predicate<InjectedFault> obligation) {
        return Permitted.LOSSES.stream()
                .filter(loss -> observation.faults().stream()
                        .anyMatch(fault -> LossWindow.covers(loss, fault, lost) && obligation.test(fault)))
                .findFirst();
    }

    /**
     * Returns the case that permits a loss, if the history reports it too: a takeover after the operation admits a
     * loss, and an old leader that has kept its power lists the path.
     */
    private Optional<Permitted> reportedLoss(Anomaly lost) {
        LeaderHistory history = observation.leaderHistory();
        Set<String> paths = history.lostPaths();
        boolean isListed = paths.contains(lost.operation().path())
                || lost.operation().target().filter(paths::contains).isPresent();
        boolean isAdmitted =
                admitsLoss() && lost.writtenNanos() - history.lastListeningNanos() <= OutageBounds.REPLY_LATENCY_NANOS;
        return permittedLoss(
                lost,
                fault -> isAdmitted
                        && (isListed || fault.kind().loss == Loss.UNREPLICATED || fault.kind().loss == Loss.UNSYNCED));
    }

    private boolean admitsLoss() {
        return observation.leaderHistory().takeovers().stream().anyMatch(takeover -> !takeover.hasAllAcked());
    }

    /** A leader that succeeds itself keeps its own log, so the history shows no possible loss for it. */
    private void checkAdmittedLosses() {
        boolean mayLose = observation.faults().stream()
                .anyMatch(fault ->
                        Permitted.mayLose(fault) || !fault.replication().isSynchronous());
        for (TakeoverInfo takeover : observation.leaderHistory().takeovers()) {
            boolean succeedsItself = takeover.previousLeader().equals(Optional.of(takeover.leader()));
            if (!mayLose
                    && !takeover.hasAllAcked()
                    && !(succeedsItself && takeover.lost().isEmpty())) {
                verdict.reject(
                        Rule.TAKEOVERS_ARE_COMPLETE,
                        takeover.leader() + " in epoch " + takeover.epoch() + " (" + takeover.reason() + ")");
            }
        }
    }

    private Optional<Permitted> permittedError(Completion error, boolean hasPermittedLoss) {
        boolean isRefusal = REMOVALS.contains(error.operation().kind())
                && ErrnoNames.in(error.detail()).equals(Optional.of("EIO"))
                && observation.refusals().contains(error.message());
        boolean isOfDatabase = error.operation().path().startsWith(MixedJobs.DATABASE);
        boolean isInterruptedTruncation = error.operation().kind() == Kind.TRUNCATE
                && ErrnoNames.in(error.detail()).equals(Optional.of("ENOSPC"))
                && observation.leaderHistory().takeovers().isEmpty();
        return during(error, Permitted.INTERRUPTED_SNAPSHOT, error.isInterruptedSnapshot())
                .or(() -> during(error, Permitted.RESET_CONNECTION, isInterruptedTruncation))
                .or(() -> during(error, Permitted.REFUSED_REMOVAL, isRefusal))
                .or(() ->
                        ifFits(Permitted.OVERTAKEN_APPEND, isOnAbsentMount(error) && observation.hadExpectedTakeover()))
                .or(() -> ifFits(Permitted.ERROR_AFTER_LOSS, hasPermittedLoss && isLostInodeError(error.message())))
                // SQLite reports no errno for a lost journal, and no later check can find that loss.
                .or(() -> during(error, Permitted.ERROR_AFTER_LOSS, isOfDatabase && admitsLoss()));
    }

    private boolean isOnAbsentMount(Completion error) {
        return observation.faults().stream()
                .filter(Permitted.OVERTAKEN_APPEND::appliesTo)
                .map(fault -> fault.kind().cutsClient() ? RemoteJobs.HOST : fault.host())
                .anyMatch(host -> RemoteJobs.isOvertakenAppend(error.message(), host));
    }

    private static boolean isLostInodeError(String error) {
        return LOST_INODE_ERRORS.stream().anyMatch(error::contains);
    }

    private void checkFalseErrors() {
        for (Completion error : observation.jobs().errors()) {
            if (error.outcome() == Completion.Outcome.REPEATED) {
                // A takeover that reports a complete log also claims the records, unless no agent has kept running.
                boolean mayLackRecords =
                        admitsLoss() || observation.faults().stream().anyMatch(OutageBounds::restartsAllAgents);
                verdict.judge(
                        during(error, Permitted.FALSE_ERROR_WITHOUT_RECORD, mayLackRecords)
                                .or(() -> permittedReconnection(error.nanos())),
                        Rule.NO_FALSE_ERRORS,
                        error.message() + ", after " + error.nanos() / 1_000_000 + " ms");
            }
        }
    }

    /** A lost change explains any later result in its file. A shared file also has the rule of the counters. */
    private Optional<Permitted> permittedFinding(Finding finding) {
        Anomaly wrong = finding.anomaly();
        return Optional.ofNullable(COMPARED_WITH_CONTROL.get(finding.kind()))
                .or(() -> reportedLoss(wrong))
                .or(() -> CAUSED_BY_STALE_CACHE.contains(finding.kind())
                        ? permittedStaleRead(false, wrong.acknowledgedNanos() - wrong.writtenNanos())
                        : Optional.empty());
    }

    /** The first parameter is true for a mount on the client that faults cut off. */
    private Optional<Permitted> permittedStaleRead(boolean isRemote, long cachedNanos) {
        boolean stayedConnected = OutageBounds.cutMillis(observation.faults()) > 0 && !isRemote;
        return ifFits(Permitted.STALE_READ_AFTER_LOSS, admitsLoss())
                .or(() -> stayedConnected ? Optional.empty() : permittedReconnection(cachedNanos));
    }

    /** Returns the case in which a mount that has waited for this time may have reconnected to the same mfsmaster. */
    private Optional<Permitted> permittedReconnection(long waitedNanos) {
        boolean hasTimedOut = waitedNanos / 1_000_000 >= OutageBounds.RECONNECTION_MILLIS;
        boolean keptMaster = observation.leaderHistory().takeovers().isEmpty();
        return ifFits(Permitted.RESET_CONNECTION, true)
                .or(() -> ifFits(Permitted.SILENT_CONNECTION, hasTimedOut && keptMaster));
    }

    private void checkIncident(String line) {
        boolean isOnFullDisk = line.contains("No space left on device")
                && observation.faults().stream()
                        .filter(Permitted.FULL_DISK_EXIT::appliesTo)
                        .anyMatch(fault -> line.startsWith(fault.host() + ": "));
        verdict.judge(ifFits(Permitted.FULL_DISK_EXIT, isOnFullDisk), Rule.NO_INCIDENTS, line);
    }

    /** Returns the case if the symptom fits, and if a fault permits it. */
    private Optional<Permitted> ifFits(Permitted reason, boolean fitsSymptom) {
        return fitsSymptom && observation.permits(reason) ? Optional.of(reason) : Optional.empty();
    }

    /** Like {@link #ifFits}, but only for an operation that had not ended before the first fault. */
    private Optional<Permitted> during(Completion operation, Permitted reason, boolean fitsSymptom) {
        return ifFits(reason, fitsSymptom && operation.endNanos() - observation.startNanos() >= 0);
    }

    private void checkSingleMaster() {
        ObservedMasters observed = observation.observedMasters();
        LeaderHistory history = observation.leaderHistory();
        observed.concurrentMasters().forEach(hosts -> verdict.reject(Rule.SINGLE_MASTER, hosts));
        if (!isSubsequence(observed.inCapture(), history.leaders())) {
            verdict.reject(
                    Rule.SINGLE_MASTER,
                    "hosts that served according to the packet capture, in order: " + observed.inCapture()
                            + "; elected leaders, in order: " + history.leaders());
        }
        // The applications received replies after the round. If the monitor saw none of them, its findings prove
        // nothing.
        if (observed.inCapture().isEmpty() || !observed.inCapture().getLast().equals(history.leader())) {
            verdict.reject(
                    Rule.MONITOR_SEES_LEADER,
                    history.leader() + " is the leader, but the packet capture shows these serving hosts, in order: "
                            + observed.inCapture());
        }
        if (!observed.onHosts().contains(history.leader())) {
            verdict.reject(
                    Rule.MONITOR_SEES_LEADER,
                    history.leader() + " is the leader, but polling found only these serving hosts: "
                            + observed.onHosts());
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
}

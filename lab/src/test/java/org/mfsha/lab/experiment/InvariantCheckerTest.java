package org.mfsha.lab.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.experiment.JobRecorder.Jobs;
import org.mfsha.lab.experiment.Observation.InjectedFault;
import org.mfsha.lab.experiment.Observation.LeaderHistory;
import org.mfsha.lab.experiment.Observation.ObservedMasters;
import org.mfsha.lab.experiment.Observation.SlowOperation;
import org.mfsha.lab.experiment.Schedule.PlannedFault;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.CounterLoad.Reads;
import org.mfsha.lab.load.CounterLoad.StaleRead;
import org.mfsha.lab.load.FileOperation;
import org.mfsha.lab.load.Finding;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.ModelWorkload;

class InvariantCheckerTest {
    private static final long SECOND = 1_000_000_000;
    private static final long MILLI = 1_000_000;
    private static final long FAULT_START = 100 * SECOND;
    private static final long FAULT_EFFECTIVE = FAULT_START + 50 * MILLI;
    private static final long FAULT_END = 103 * SECOND;

    private static final List<FaultKind> POWER_CUTS_OF_ALL = List.of(
            FaultKind.POWER_CUT,
            FaultKind.POWER_CUT_IN_TURN,
            FaultKind.POWER_CUT_DURING_TAKEOVER,
            FaultKind.POWER_CUT_AFTER_TAKEOVER,
            FaultKind.POWER_CUT_DURING_COMMAND);

    private final Scenario scenario = new Scenario();

    @Test
    void permitsLossUnderStrictOnlyInPowerCutOfAllNodes() {
        assertThat(kindsThatAcceptLoss(Replication.STRICT)).containsExactlyElementsOf(POWER_CUTS_OF_ALL);
    }

    @Test
    void permitsLossWithDefaultSettingsOnlyInPowerCutOfAllNodes() {
        assertThat(kindsThatAcceptLoss(Replication.ON)).containsExactlyElementsOf(POWER_CUTS_OF_ALL);
    }

    @Test
    void permitsLastingWrongReadUnderStrictOnlyAfterPowerCutOfAllNodesOrResetConnection() {
        scenario.replication = Replication.STRICT;
        scenario.findings = List.of(finding(Finding.Kind.LASTING_SHARED_READS));
        scenario.counterReads = staleRead("client1", 30);

        for (Rule rule : List.of(Rule.RESULTS_MATCH_MODEL, Rule.NO_STALE_READS)) {
            assertThat(kindsThatAccept(rule))
                    .filteredOn(kind -> !POWER_CUTS_OF_ALL.contains(kind))
                    .containsExactly(FaultKind.ADDRESS_TAKEN, FaultKind.ADDRESS_STOLEN);
        }
    }

    @Test
    void permitsOnlyOneStaleReadOfEachCounterAndMountAfterLoss() {
        scenario.replication = Replication.STRICT;
        var read = new StaleRead("client1", "counter", 1, 2, SECOND);
        scenario.counterReads = new Reads(9, 0, List.of(read, new StaleRead("client2", "counter", 1, 2, SECOND)));
        assertThat(violations(FaultKind.POWER_CUT)).isEmpty();

        scenario.counterReads = new Reads(9, 0, List.of(read, new StaleRead("client1", "counter", 3, 4, SECOND)));
        assertThat(violations(FaultKind.POWER_CUT)).containsExactly(Rule.NO_STALE_READS);
    }

    @Test
    void rejectsAdmittedLossUnderStrictEvenIfNothingIsMissing() {
        scenario.replication = Replication.STRICT;
        assertThat(kindsThatAccept(Rule.TAKEOVERS_ARE_COMPLETE)).containsExactlyElementsOf(POWER_CUTS_OF_ALL);

        scenario.takeovers = List.of(takeover(true));
        assertThat(kindsThatAccept(Rule.TAKEOVERS_ARE_COMPLETE)).containsExactly(FaultKind.values());
    }

    @Test
    void rejectsFalseErrorUnderStrictAlthoughTakeoverAdmitsLoss() {
        scenario.replication = Replication.STRICT;
        scenario.falseErrors = List.of(falseError(1));

        assertThat(kindsThatAccept(Rule.NO_FALSE_ERRORS))
                .filteredOn(kind -> !POWER_CUTS_OF_ALL.contains(kind))
                .containsExactly(FaultKind.ADDRESS_TAKEN, FaultKind.ADDRESS_STOLEN, FaultKind.AGENTS_RESTARTED);
    }

    @Test
    void permitsOnlyLastPowerCutOfSeveralToLoseChanges() {
        scenario.replication = Replication.STRICT;
        scenario.powerOffs = List.of(FAULT_EFFECTIVE, FAULT_END);
        scenario.missing = List.of(lost(FAULT_START));

        assertThat(violations(FaultKind.POWER_CUT_IN_TURN)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
    }

    @Test
    void permitsExitForFullDiskOnlyOnHostWhoseDiskWasFilled() {
        scenario.incidents = List.of("m1: mfsmaster terminated: No space left on device");
        assertThat(kindsThatAccept(Rule.NO_INCIDENTS))
                .containsExactly(FaultKind.DISK_FULL, FaultKind.STANDBY_DISK_FULL);

        scenario.incidents = List.of("m2: mfsmaster terminated: No space left on device");
        assertThat(kindsThatAccept(Rule.NO_INCIDENTS)).isEmpty();
    }

    @Test
    void permitsAndCountsWaitForSnapshotOnlyIfTakeoverCanLackTheRecordsOfOwners() {
        scenario.hasSharedLock = true;
        scenario.slowestMillis = Map.of("images-chaos", 82_000L);

        assertThat(verdict(FaultKind.AGENTS_RESTARTED).permitted()).isEqualTo(Map.of(Permitted.SNAPSHOT_LOCK, 1L));
        assertThat(violations(FaultKind.AGENTS_RESTARTED)).isEmpty();
        assertThat(violations(FaultKind.SWITCHOVER)).containsExactly(Rule.OUTAGE_IS_BOUNDED);
        assertThat(violations(FaultKind.STANDBY_CUT)).containsExactly(Rule.OUTAGE_IS_BOUNDED);
        scenario.replication = Replication.ON;
        assertThat(violations(FaultKind.HOST_LOST)).contains(Rule.OUTAGE_IS_BOUNDED);
    }

    @Test
    void readsReplicationFromSettings() {
        assertThat(Replication.of(List.of("# SYNCHRONOUS = off"))).isEqualTo(Replication.ON);
        assertThat(Replication.of(List.of("SYNCHRONOUS = strict"))).isEqualTo(Replication.STRICT);
        assertThat(Replication.of(List.of("SYNCHRONOUS = off"))).isEqualTo(Replication.ASYNCHRONOUS);
        assertThat(Replication.of(List.of("ELECTION = external"))).isEqualTo(Replication.ASYNCHRONOUS);
    }

    @Test
    void acceptsRoundWithoutAnomalies() {
        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();
    }

    @Test
    void permitsAndCountsLossesWithinWindowOfHostFailure() {
        scenario.missing = List.of(lost(FAULT_START - 150 * MILLI), lost(FAULT_START + 500 * MILLI));

        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();
        RoundResult result = result(FaultKind.HOST_LOST);
        assertThat(result.number("missing")).isEqualTo(2);
        assertThat(result.number("missing_without_excuse")).isZero();
        assertThat(result.permitted()).isEqualTo(Map.of(Permitted.ASYNCHRONOUS_LOSS, 2L));
    }

    @Test
    void rejectsLossAcknowledgedLongBeforeHostFailure() {
        scenario.missing = List.of(lost(FAULT_START - 250 * MILLI));

        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
    }

    @Test
    void rejectsLossAcknowledgedByNewLeader() {
        scenario.lastListening = FAULT_START + 400 * MILLI;
        scenario.missing = List.of(lost(FAULT_START + 700 * MILLI));

        assertThat(violations(FaultKind.CUT_FROM_PEERS)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
    }

    @Test
    void rejectsLossAcknowledgedAfterLatestPossibleLeaseExpiry() {
        long end = FAULT_EFFECTIVE + OutageBounds.LAST_LEASE_NANOS;
        scenario.missing = List.of(lost(end));
        assertThat(violations(FaultKind.CUT_FROM_PEERS)).isEmpty();

        scenario.missing = List.of(lost(end + MILLI));
        assertThat(violations(FaultKind.CUT_FROM_PEERS)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
    }

    @Test
    void permitsLossOfBufferedLineOnlyIfWrittenBeforeLeaseExpired() {
        FileOperation append = FileOperation.on(FileOperation.Kind.APPEND, "f");
        long end = FAULT_EFFECTIVE + OutageBounds.LAST_LEASE_NANOS;
        scenario.missing = List.of(new Anomaly(append, FAULT_START - SECOND, FAULT_END + SECOND, "lost"));
        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();

        scenario.missing = List.of(new Anomaly(append, end + MILLI, FAULT_END + SECOND, "lost"));
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
    }

    @Test
    void rejectsLossThatFormerLeaderDoesNotReport() {
        scenario.missing = List.of(lost(FAULT_START));
        scenario.lostPaths = Set.of("g");

        assertThat(violations(FaultKind.LINK_CUT)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
        assertThat(violations(FaultKind.DISK_FULL)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
    }

    @Test
    void permitsUnlistedLossAfterPowerCutOfLeaderOnlyWithAsynchronousReplication() {
        scenario.missing = List.of(lost(FAULT_START));
        scenario.lostPaths = Set.of();
        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();

        scenario.replication = Replication.ON;
        assertThat(violations(FaultKind.HOST_LOST))
                .containsExactly(Rule.NO_ACKNOWLEDGED_LOSS, Rule.TAKEOVERS_ARE_COMPLETE);
    }

    @Test
    void permitsOnlyUnsyncedLossAfterPowerCutOfAllNodes() {
        long oldest = FAULT_EFFECTIVE - OutageBounds.UNSYNCED_WINDOW_NANOS;
        scenario.replication = Replication.ON;
        scenario.lostPaths = Set.of();
        scenario.missing = List.of(lost(oldest), lost(FAULT_EFFECTIVE));
        assertThat(violations(FaultKind.POWER_CUT)).isEmpty();

        for (long outside : List.of(oldest - MILLI, FAULT_EFFECTIVE + SECOND)) {
            scenario.missing = List.of(lost(outside));
            assertThat(violations(FaultKind.POWER_CUT)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
        }
    }

    @Test
    void rejectsUnsyncedLossIfColdStartReportsNoLoss() {
        scenario.missing = List.of(lost(FAULT_START));
        scenario.takeovers = List.of(takeover(true));

        assertThat(violations(FaultKind.POWER_CUT)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
    }

    @Test
    void permitsOnlyLastOperationsOfNewLeaderToBeLostInPowerCutAfterTakeover() {
        long lastCut = FAULT_START + 10 * SECOND;
        scenario.replication = Replication.ON;
        scenario.powerOffs = List.of(FAULT_EFFECTIVE, lastCut);
        scenario.lastListening = lastCut + 5 * SECOND;
        scenario.missing = List.of(lost(lastCut - SECOND));
        assertThat(violations(FaultKind.POWER_CUT_AFTER_TAKEOVER)).isEmpty();

        for (long outside : List.of(FAULT_START, lastCut - 3 * SECOND)) {
            scenario.missing = List.of(lost(outside));
            assertThat(violations(FaultKind.POWER_CUT_AFTER_TAKEOVER)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
        }
    }

    @Test
    void permitsLostRenameIfFormerLeaderReportsItsTargetPath() {
        scenario.missing = List.of(new Anomaly(FileOperation.rename("g", "h"), FAULT_START, "h does not exist"));
        scenario.lostPaths = Set.of("h");

        assertThat(violations(FaultKind.LINK_CUT)).isEmpty();
    }

    @Test
    void rejectsLossWithoutTakeover() {
        scenario.missing = List.of(lost(FAULT_START));
        scenario.takeovers = List.of();
        scenario.leader = "m1";
        scenario.servers = List.of("m1");

        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
    }

    @Test
    void rejectsLossIfNewLeaderReportsLosslessTakeover() {
        scenario.missing = List.of(lost(FAULT_START));
        scenario.takeovers = List.of(takeover(true));

        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
    }

    @Test
    void rejectsLossAfterMasterCrashHangSwitchoverOrStandbyFailure() {
        scenario.missing = List.of(lost(FAULT_START));

        for (FaultKind kind :
                List.of(FaultKind.MASTER_KILLED, FaultKind.MASTER_HUNG, FaultKind.SWITCHOVER, FaultKind.STANDBY_LOST)) {
            assertThat(violations(kind)).as("%s", kind).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
        }
    }

    @Test
    void permitsAsynchronousLossWhileLeaderLinkFlapsButNotAfterwards() {
        scenario.replication = Replication.ASYNCHRONOUS;
        scenario.lastListening = FAULT_END + 10 * SECOND;
        scenario.missing = List.of(lost(FAULT_END));
        assertThat(violations(FaultKind.LINK_FLAPS)).isEmpty();

        scenario.missing = List.of(lost(FAULT_END + SECOND));
        assertThat(violations(FaultKind.LINK_FLAPS)).containsExactly(Rule.NO_ACKNOWLEDGED_LOSS);
    }

    @Test
    void reportsApplicationErrorAsViolation() {
        scenario.errors = List.of("CREATE f: Input/output error");

        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.NO_ERRORS);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "MKDIR d/e: java.nio.file.FileSystemException: d/e: Stale file handle",
                "WRITE d/f: java.io.IOException: Bad file descriptor"
            })
    void permitsLostInodeErrorsOnlyAfterPermittedLoss(String error) {
        scenario.errors = List.of(error);
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.NO_ERRORS);

        scenario.missing = List.of(lost(FAULT_START));
        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();

        scenario.errors = List.of("MKDIR d/e: java.nio.file.FileSystemException: d/e: Input/output error");
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.NO_ERRORS);
    }

    @Test
    void permitsErrorOfSharedDatabaseOnlyIfItsJournalMayBeLost() {
        scenario.failedPath = "database-mixed.1/shared.db";
        scenario.errors = List.of("sqlite3: Runtime error near line 3: disk I/O error (10)");
        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();
        assertThat(violations(FaultKind.MASTER_KILLED)).containsExactly(Rule.NO_ERRORS);

        scenario.replication = Replication.ON;
        assertThat(violations(FaultKind.HOST_LOST)).contains(Rule.NO_ERRORS);
    }

    @Test
    void permitsFailedAppendToSharedLogOnlyOnTheIsolatedHost() {
        scenario.takeovers = List.of(takeover(true));
        scenario.failedPath = "logs-mixed.1/all-shared.0";
        scenario.errors = List.of("Input/output error on m1");
        assertThat(violations(FaultKind.LINK_CUT)).isEmpty();
        assertThat(violations(FaultKind.MASTER_KILLED)).containsExactly(Rule.NO_ERRORS);

        scenario.errors = List.of("Input/output error on m2");
        assertThat(violations(FaultKind.LINK_CUT)).containsExactly(Rule.NO_ERRORS);
    }

    @Test
    void rejectsLockGrantedTwiceUnlessFirstGrantWasPermittedLoss() {
        scenario.lockViolations = List.of(lost(FAULT_START - 10 * MILLI));
        assertThat(violations(FaultKind.MASTER_KILLED)).containsExactly(Rule.LOCKS_ARE_EXCLUSIVE);
        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();

        scenario.lostPaths = Set.of();
        assertThat(violations(FaultKind.LINK_CUT)).containsExactly(Rule.LOCKS_ARE_EXCLUSIVE);
    }

    @Test
    void reportsHostThatServedWithoutBeingLeader() {
        scenario.leaders = List.of("m1", "m2", "m1", "m2");
        scenario.servers = List.of("m1", "m2");
        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();

        scenario.leaders = List.of("m1", "m2");
        scenario.servers = List.of("m1", "m2", "m1", "m2");
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.SINGLE_MASTER);
    }

    @Test
    void reportsPacketCaptureWithoutRepliesFromLeader() {
        scenario.servers = List.of();
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.MONITOR_SEES_LEADER);

        scenario.servers = List.of("m1");
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.MONITOR_SEES_LEADER);
    }

    @Test
    void reportsHostPollingThatMissedLeader() {
        scenario.onHosts = Set.of("m1");

        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.MONITOR_SEES_LEADER);
    }

    @Test
    void reportsTwoHostsAbleToServeConcurrently() {
        scenario.concurrentMasters = List.of("m1 and m2");

        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.SINGLE_MASTER);
    }

    @Test
    void reportsStallThatExceedsBound() {
        long bound = OutageBounds.metadataMillis(
                scenario.observe(FaultKind.HOST_LOST).faults(), true, 0);
        scenario.stallNanos = bound * MILLI;
        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();

        scenario.stallNanos = (bound + 1) * MILLI;
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.OUTAGE_IS_BOUNDED);
    }

    @Test
    void extendsBoundByReplayTimeOfEarlierBulkOperations() {
        long replayMillis = OutageBounds.replayMillis(scenario.observe(FaultKind.MASTER_BUSY));
        assertThat(replayMillis).isEqualTo(12_000);
        assertThat(OutageBounds.replayMillis(scenario.observe(FaultKind.POWER_CUT)))
                .isZero();

        Observation powerCut = scenario.observe(FaultKind.POWER_CUT);
        scenario.stallNanos = (OutageBounds.metadataMillis(powerCut.faults(), true, 0) + 1) * MILLI;
        assertThat(violations(FaultKind.POWER_CUT)).containsExactly(Rule.OUTAGE_IS_BOUNDED);
        assertThat(InvariantChecker.check(scenario.observe(FaultKind.POWER_CUT), replayMillis, false, List.of())
                        .violations())
                .isEmpty();
    }

    @Test
    void allowsForChangelogLengthOnlyIfNoStandbyStaysLoaded() {
        assertThat(OutageBounds.coldStartMillis(
                        scenario.observe(FaultKind.AGENTS_RESTARTED).faults(), 200_000))
                .isEqualTo(2000);
        assertThat(OutageBounds.coldStartMillis(
                        scenario.observe(FaultKind.HOST_LOST).faults(), 200_000))
                .isZero();
    }

    @Test
    void reportsOperationThatExceedsBoundWhileOthersProgress() {
        scenario.worstNanos = (OutageBounds.metadataMillis(
                                scenario.observe(FaultKind.HOST_LOST).faults(), true, 0)
                        + 1)
                * MILLI;

        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.OUTAGE_IS_BOUNDED);
    }

    @Test
    void permitsTimeForTakeoverOnlyIfFaultExplainsItAndItOccurred() {
        scenario.faultEnd = FAULT_START + 100 * MILLI;
        scenario.stallNanos = 4 * SECOND;
        assertThat(violations(FaultKind.LINK_CUT_SHORTLY)).isEmpty();
        assertThat(violations(FaultKind.WITNESS_LOST)).containsExactly(Rule.OUTAGE_IS_BOUNDED);

        scenario.takeovers = List.of();
        assertThat(violations(FaultKind.LINK_CUT_SHORTLY)).containsExactly(Rule.OUTAGE_IS_BOUNDED);
    }

    @Test
    void permitsStallForDurationOfPartitionPlusTcpBackoff() {
        scenario.takeovers = List.of();
        scenario.stallNanos = 2 * (FAULT_END - FAULT_START) + SECOND;
        assertThat(violations(FaultKind.CUT_FROM_CLIENTS)).isEmpty();

        scenario.faultEnd = FAULT_START + SECOND;
        assertThat(violations(FaultKind.CUT_FROM_CLIENTS)).containsExactly(Rule.OUTAGE_IS_BOUNDED);
    }

    @Test
    void grantsLockTimeoutOnlyToOperationsOnChunkWithOrphanedLock() {
        scenario.takeovers = List.of();
        scenario.slowOperations = List.of(slow("f", 157, true), slow("g", 7, false));
        assertThat(violations(FaultKind.ADDRESS_TAKEN)).isEmpty();

        scenario.slowOperations = List.of(slow("f", 157, true), slow("g", 8, false));
        assertThat(violations(FaultKind.ADDRESS_TAKEN)).containsExactly(Rule.OUTAGE_IS_BOUNDED);

        scenario.slowOperations = List.of(slow("f", 158, true));
        assertThat(violations(FaultKind.ADDRESS_TAKEN)).containsExactly(Rule.OUTAGE_IS_BOUNDED);

        scenario.slowOperations = List.of(slow("f", 157, true));
        scenario.dataStallNanos = 8 * SECOND;
        assertThat(violations(FaultKind.ADDRESS_TAKEN)).containsExactly(Rule.OUTAGE_IS_BOUNDED);
    }

    @Test
    void permitsLongWaitAfterACrashOnlyBehindAppendsToSlowedChunkservers() {
        scenario.slowestMillis = Map.of("appends-chaos", 12_000L, "images-chaos", 12_000L);
        assertThat(violations(FaultKind.MASTER_KILLED)).containsOnly(Rule.OUTAGE_IS_BOUNDED);

        scenario.slowChunkservers = true;
        assertThat(violations(FaultKind.MASTER_KILLED)).isEmpty();
        assertThat(violations(FaultKind.SWITCHOVER)).containsOnly(Rule.OUTAGE_IS_BOUNDED);

        scenario.slowestMillis = Map.of("appends-chaos", 2_000L, "images-chaos", 12_000L);
        assertThat(violations(FaultKind.MASTER_KILLED)).containsExactly(Rule.OUTAGE_IS_BOUNDED);
    }

    @Test
    void permitsFullDiskErrorOnlyForTruncationWhoseChunkserversWereReset() {
        scenario.takeovers = List.of();
        scenario.errors = List.of("ftruncate: No space left on device");
        assertThat(violations(FaultKind.ADDRESS_TAKEN)).containsExactly(Rule.NO_ERRORS);

        scenario.failedOperation = FileOperation.Kind.TRUNCATE;
        assertThat(violations(FaultKind.ADDRESS_TAKEN)).isEmpty();
        assertThat(violations(FaultKind.WITNESS_LOST)).containsExactly(Rule.NO_ERRORS);
    }

    @Test
    void allowsForResetChunkserversOnlyAtASmallSite() {
        scenario.takeovers = List.of();
        scenario.slowOperations = List.of(slow("g", 11, false));
        assertThat(violations(FaultKind.ADDRESS_TAKEN)).containsExactly(Rule.OUTAGE_IS_BOUNDED);

        scenario.smallSite = true;
        assertThat(violations(FaultKind.ADDRESS_TAKEN)).isEmpty();
    }

    @Test
    void rejectsDamagedChunkEvenIfLossesArePermitted() {
        scenario.missing = List.of(lost(FAULT_START));
        scenario.damagedChunks = List.of("chunk 1 has no valid copy");

        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.CHUNKS_ARE_INTACT);
    }

    @Test
    void permitsRefusalOnlyOfRemovalAtTakeoverAndOnlyIfHistoryNamesIt() {
        scenario.errors = List.of("a: Input/output error");
        scenario.failedOperation = FileOperation.Kind.UNLINK;
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.NO_ERRORS);

        scenario.refusals = List.of(scenario.failure("a: Input/output error").message());
        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();
        assertThat(violations(FaultKind.WITNESS_LOST)).containsExactly(Rule.NO_ERRORS);

        scenario.failedOperation = FileOperation.Kind.CREATE;
        scenario.refusals = List.of(scenario.failure("a: Input/output error").message());
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.NO_ERRORS);
    }

    @Test
    void permitsInterruptedSnapshotOnlyIfFaultCanChangeMaster() {
        scenario.errors = List.of("different master process id");
        scenario.failedOperation = FileOperation.Kind.SNAPSHOT;

        assertThat(violations(FaultKind.SWITCHOVER)).isEmpty();
        assertThat(violations(FaultKind.WITNESS_LOST)).containsExactly(Rule.NO_ERRORS);
    }

    @Test
    void rejectsRefusalsInMoreThanOneOfTwentyTakeovers() {
        assertThat(InvariantChecker.checkRefusals(1, 1)).isEmpty();
        assertThat(InvariantChecker.checkRefusals(2, 19)).isPresent();
        assertThat(InvariantChecker.checkRefusals(2, 20)).isEmpty();
    }

    @Test
    void boundsUnrelatedJobsExceptOnCandidates() {
        scenario.slowestMillis =
                Map.of("unrelated-service", 5000L, "unrelated-client1", 4000L, "unrelated-m2", 77_000L);
        assertThat(violations(FaultKind.HOST_LOST_WITH_SERVICE)).isEmpty();

        scenario.slowestMillis = Map.of("unrelated-service", 5001L, "unrelated-client1", 5000L);
        assertThat(violations(FaultKind.HOST_LOST_WITH_SERVICE))
                .containsExactly(Rule.OUTAGE_IS_BOUNDED, Rule.OUTAGE_IS_BOUNDED);
    }

    @Test
    void switchoverAfterTheLossOfAStandbyExcusesNoWait() {
        scenario.worstNanos = 5 * SECOND;
        scenario.takeovers = List.of(new TakeoverInfo(
                2, "m2", Optional.of("m1"), "switchover", 1, 2, Map.of(), List.of(), true, true, List.of()));

        assertThat(violations(FaultKind.STANDBY_LOST)).contains(Rule.OUTAGE_IS_BOUNDED);
    }

    @Test
    void extendsDataBoundIfLostHostIsAlsoChunkserver() {
        scenario.dataStallNanos = 20 * SECOND;
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.OUTAGE_IS_BOUNDED);

        scenario.hasChunkserver = true;
        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();
    }

    @Test
    void boundsSingleImageWriteAfterLossOfQuorumInSmallSite() {
        scenario.hasChunkserver = true;
        scenario.slowestMillis = Map.of("images-chaos", 20_000L);
        assertThat(violations(FaultKind.QUORUM_LOST)).isEmpty();

        scenario.slowestMillis = Map.of("images-chaos", 141_000L);
        assertThat(violations(FaultKind.QUORUM_LOST)).containsExactly(Rule.OUTAGE_IS_BOUNDED);
    }

    @Test
    void rejectsImageWriteThatWaitsForALockAfterASwitchover() {
        scenario.slowestMillis = Map.of("images-chaos", 82_000L);

        assertThat(violations(FaultKind.SWITCHOVER)).containsExactly(Rule.OUTAGE_IS_BOUNDED);
    }

    @Test
    void permitsFalseErrorAfterTakeoverOnlyWithoutReplyRecords() {
        scenario.falseErrors = List.of(falseError(1));
        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();

        scenario.takeovers = List.of(takeover(true));
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.NO_FALSE_ERRORS);
        assertThat(violations(FaultKind.MASTER_KILLED)).containsExactly(Rule.NO_FALSE_ERRORS);
        assertThat(violations(FaultKind.AGENTS_RESTARTED)).isEmpty();
        assertThat(violations(FaultKind.POWER_CUT)).isEmpty();
    }

    @Test
    void permitsFalseErrorOnlyIfMountMayHaveReconnectedToTheSameMaster() {
        scenario.takeovers = List.of();
        scenario.falseErrors = List.of(falseError(8));
        assertThat(violations(FaultKind.ADDRESS_STOLEN)).isEmpty();
        assertThat(violations(FaultKind.CUT_FROM_CLIENTS)).containsExactly(Rule.NO_FALSE_ERRORS);

        scenario.falseErrors = List.of(falseError(9));
        assertThat(violations(FaultKind.CUT_FROM_CLIENTS)).containsExactly(Rule.NO_FALSE_ERRORS);

        scenario.faultEnd = FAULT_START + 5 * SECOND;
        assertThat(violations(FaultKind.CUT_FROM_CLIENTS)).isEmpty();

        scenario.takeovers = List.of(takeover(true));
        assertThat(violations(FaultKind.QUORUM_LOST)).containsExactly(Rule.NO_FALSE_ERRORS);
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.NO_FALSE_ERRORS);
    }

    @Test
    void permitsAndCountsStaleReadsThatCorrectThemselves() {
        scenario.takeovers = List.of(takeover(true));
        scenario.counterReads = new Reads(100, 2, List.of());

        assertThat(violations(FaultKind.HOST_LOST)).isEmpty();
        RoundResult result = result(FaultKind.HOST_LOST);
        assertThat(result.number("corrected_stale_reads")).isEqualTo(2);
    }

    @Test
    void permitsLastingStaleReadOnlyIfItsMountReconnectedWithoutTakeover() {
        scenario.faultEnd = FAULT_START + 20 * SECOND;
        scenario.takeovers = List.of(takeover(true));
        scenario.counterReads = staleRead(RemoteJobs.HOST, 30);
        assertThat(violations(FaultKind.CLIENT_MISSES_CRASH)).containsExactly(Rule.NO_STALE_READS);

        scenario.takeovers = List.of();
        assertThat(violations(FaultKind.CLIENT_CUT)).isEmpty();

        scenario.counterReads = staleRead(RemoteJobs.HOST, 6);
        assertThat(violations(FaultKind.CLIENT_CUT)).containsExactly(Rule.NO_STALE_READS);

        scenario.counterReads = staleRead("client1", 30);
        assertThat(violations(FaultKind.CLIENT_CUT)).containsExactly(Rule.NO_STALE_READS);
    }

    @Test
    void permitsFailedAppendOnlyInSharedLogOfMountThatMissedATakeover() {
        scenario.errors = List.of("open-single: Input/output error on client3", "open-shared: Input/output error");
        assertThat(violations(FaultKind.CLIENT_MISSES_CRASH)).containsExactly(Rule.NO_ERRORS, Rule.NO_ERRORS);

        scenario.errors = List.of("open-shared: Input/output error on client3");
        assertThat(violations(FaultKind.CLIENT_MISSES_CRASH)).isEmpty();

        scenario.takeovers = List.of();
        assertThat(violations(FaultKind.CLIENT_CUT)).containsExactly(Rule.NO_ERRORS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"inbox-chaos", "unrelated-remote"})
    void rejectsJobThatWaitsLongAfterAShortCut(String job) {
        scenario.slowestMillis = Map.of(job, 6_000L);
        assertThat(violations(FaultKind.CLIENT_MISSES_CRASH)).isEmpty();

        scenario.slowestMillis = Map.of(job, 30_000L);
        assertThat(violations(FaultKind.CLIENT_MISSES_CRASH)).containsExactly(Rule.OUTAGE_IS_BOUNDED);
    }

    private static Reads staleRead(String host, long cachedSeconds) {
        return new Reads(1, 0, List.of(new StaleRead(host, "counter", 1, 2, cachedSeconds * SECOND)));
    }

    private static Completion falseError(long seconds) {
        FileOperation mkdir = FileOperation.on(FileOperation.Kind.MKDIR, "d");
        return new Completion(
                mkdir, FAULT_START, FAULT_START + seconds * SECOND, Completion.Outcome.REPEATED, "File exists");
    }

    private static SlowOperation slow(String path, long seconds, boolean hasOrphanedLock) {
        FileOperation write = FileOperation.on(FileOperation.Kind.WRITE, path);
        return new SlowOperation(
                new Completion(write, 0, seconds * SECOND, Completion.Outcome.ACKNOWLEDGED, ""), hasOrphanedLock);
    }

    @Test
    void permitsWrongReadOfPrivateFileOnlyIfTakeoverMayHaveLostItsChanges() {
        scenario.findings = List.of(finding(Finding.Kind.WRONG_READS));
        assertThat(violations(FaultKind.LINK_CUT)).isEmpty();
        assertThat(violations(FaultKind.SWITCHOVER)).containsExactly(Rule.RESULTS_MATCH_MODEL);

        scenario.lostPaths = Set.of("another");
        assertThat(violations(FaultKind.LINK_CUT)).containsExactly(Rule.RESULTS_MATCH_MODEL);

        scenario.takeovers = List.of(takeover(true));
        assertThat(violations(FaultKind.HOST_LOST)).containsExactly(Rule.RESULTS_MATCH_MODEL);
        assertThat(violations(FaultKind.ADDRESS_STOLEN)).containsExactly(Rule.RESULTS_MATCH_MODEL);
    }

    @ParameterizedTest
    @ValueSource(strings = {"LASTING_SHARED_READS", "WRONG_SHARED_DATABASES"})
    void permitsWrongResultOfSharedFileOnlyIfMountMayHaveMissedTheRecovery(Finding.Kind kind) {
        scenario.takeovers = List.of(takeover(true));
        scenario.findings = List.of(finding(kind));

        assertThat(violations(FaultKind.SWITCHOVER)).containsExactly(Rule.RESULTS_MATCH_MODEL);
        assertThat(violations(FaultKind.ADDRESS_STOLEN)).isEmpty();
    }

    @Test
    void countsFindingsForComparisonWithControl() {
        scenario.takeovers = List.of(takeover(true));
        scenario.findings =
                List.of(finding(Finding.Kind.CORRECTED_SHARED_READS), finding(Finding.Kind.LASTING_RESIZED_READS));

        assertThat(violations(FaultKind.SWITCHOVER)).isEmpty();
        RoundResult result = result(FaultKind.SWITCHOVER);
        assertThat(result.permitted())
                .isEqualTo(Map.of(Permitted.CORRECTED_SHARED_READS, 1L, Permitted.LASTING_RESIZED_READS, 1L));
    }

    private static Finding finding(Finding.Kind kind) {
        FileOperation read = FileOperation.on(FileOperation.Kind.READ, "f");
        return new Finding(kind, new Anomaly(read, FAULT_START - 5 * SECOND, FAULT_END + 5 * SECOND, "zeros"));
    }

    private List<Rule> violations(FaultKind kind) {
        return verdict(kind).violations().stream().map(Violation::rule).toList();
    }

    private Verdict verdict(FaultKind kind) {
        return InvariantChecker.check(scenario.observe(kind), 0, scenario.hasSharedLock, scenario.incidents);
    }

    private RoundResult result(FaultKind kind) {
        return scenario.observe(kind).result(List.of(), "", verdict(kind));
    }

    private List<FaultKind> kindsThatAccept(Rule rule) {
        return Stream.of(FaultKind.values())
                .filter(kind -> !violations(kind).contains(rule))
                .toList();
    }

    /** Returns the kinds that accept an admitted and listed loss at any time around the fault. */
    private Set<FaultKind> kindsThatAcceptLoss(Replication replication) {
        scenario.replication = replication;
        Set<FaultKind> kinds = EnumSet.noneOf(FaultKind.class);
        for (long at = FAULT_START - 3 * SECOND; at < FAULT_END + 3 * SECOND; at += 100 * MILLI) {
            scenario.missing = List.of(lost(at));
            scenario.lockViolations = scenario.missing;
            scenario.findings = List.of(new Finding(Finding.Kind.WRONG_STORED_FILES, lost(at)));
            for (Rule rule : List.of(Rule.NO_ACKNOWLEDGED_LOSS, Rule.LOCKS_ARE_EXCLUSIVE, Rule.RESULTS_MATCH_MODEL)) {
                kinds.addAll(kindsThatAccept(rule));
            }
        }
        return kinds;
    }

    private static TakeoverInfo takeover(boolean hasAllAcked) {
        return new TakeoverInfo(
                2, "m2", Optional.of("m1"), "lease-lost", 1, 2, Map.of(), List.of(), hasAllAcked, true, List.of());
    }

    private static Anomaly lost(long acknowledgedNanos) {
        return new Anomaly(FileOperation.on(FileOperation.Kind.CREATE, "f"), acknowledgedNanos, "f does not exist");
    }

    /** The observations of a round. The defaults describe a takeover without violations. */
    private static final class Scenario {
        private long faultEnd = FAULT_END;
        private Replication replication = Replication.ASYNCHRONOUS;
        private List<String> incidents = List.of();
        private boolean hasSharedLock;
        private boolean hasChunkserver;
        private boolean smallSite;
        private boolean slowChunkservers;
        private List<Long> powerOffs = List.of(FAULT_EFFECTIVE);
        private long stallNanos = SECOND;
        private long worstNanos = SECOND;
        private long dataStallNanos = 1;
        private List<SlowOperation> slowOperations = List.of();
        private List<String> errors = List.of();
        private String failedPath = "f";
        private List<Completion> falseErrors = List.of();
        private List<String> refusals = List.of();
        private List<String> damagedChunks = List.of();
        private Map<String, Long> slowestMillis = Map.of();
        private List<Anomaly> missing = List.of();
        private List<Anomaly> lockViolations = List.of();
        private Reads counterReads = new Reads(0, 0, List.of());
        private List<Finding> findings = List.of();
        private List<String> concurrentMasters = List.of();
        private String leader = "m2";
        private List<String> leaders = List.of("m1", "m2");
        private List<String> servers = List.of("m1", "m2");
        private Set<String> onHosts = Set.of("m1", "m2");
        private Set<String> lostPaths = Set.of("f");
        private long lastListening = FAULT_END;
        private List<TakeoverInfo> takeovers = List.of(takeover(false));
        private FileOperation.Kind failedOperation = FileOperation.Kind.CREATE;

        Completion failure(String error) {
            return new Completion(
                    FileOperation.on(failedOperation, failedPath),
                    FAULT_START,
                    FAULT_END,
                    Completion.Outcome.FAILED,
                    error);
        }

        Observation observe(FaultKind kind) {
            PlannedFault planned = new PlannedFault(kind, kind.createFault(new SplittableRandom(1)), 0, 3000);
            LoadStats metadata = new LoadStats(1, 0, errors, stallNanos, worstNanos, "CREATE f");
            LoadStats other = new LoadStats(1, 0, List.of(), 1, 1, "CREATE f");
            return new Observation(
                    List.of(new InjectedFault(
                            planned,
                            FAULT_START,
                            FAULT_EFFECTIVE,
                            faultEnd,
                            replication,
                            "m1",
                            hasChunkserver,
                            smallSite,
                            slowChunkservers,
                            powerOffs)),
                    faultEnd,
                    metadata,
                    new LoadStats(1, 0, List.of(), dataStallNanos, 1, "WRITE f"),
                    other,
                    slowOperations,
                    missing,
                    lockViolations,
                    counterReads,
                    new ModelWorkload.Report(1, findings),
                    damagedChunks,
                    new Jobs(
                            Stream.concat(errors.stream().map(this::failure), falseErrors.stream())
                                    .toList(),
                            slowestMillis),
                    refusals,
                    new LeaderHistory(leader, takeovers, leaders, lastListening, lostPaths),
                    new ObservedMasters(servers, onHosts, concurrentMasters));
        }
    }
}

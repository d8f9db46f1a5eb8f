package org.mfsha.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.EpochRecord.Reason;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.history.RollbackVersion;
import org.mfsha.core.replica.Step.BuildReplica;
import org.mfsha.core.replica.Step.Discard;
import org.mfsha.core.replica.Step.Lost;
import org.mfsha.core.replica.Step.NoChange;
import org.mfsha.core.replica.Step.Replicate;
import org.mfsha.core.replica.Step.Source;
import org.mfsha.core.replica.Step.StopReplicating;
import org.mfsha.core.replica.Step.Wait;

final class ReplicaCoordinatorTest {
    private static final long ID = 77;
    private static final NodeId M1 = new NodeId("m1");
    private static final NodeId M2 = new NodeId("m2");
    /**
     * Epoch 7 (leader m1) starts at version 1 and epoch 8 (leader m2) at version 100, so m1's entries from version 100
     * on are lost.
     */
    private static final Lineage SEVEN = new Lineage(List.of(new EpochRecord(7, M1, 1, Reason.FIRST_START)));

    private static final Lineage EIGHT = SEVEN.followedBy(new EpochRecord(8, M2, 100, Reason.LEASE_LOST));
    private static final Optional<KnownLeader> FIRST = Optional.of(new KnownLeader(M1, SEVEN));
    private static final Optional<KnownLeader> SECOND = Optional.of(new KnownLeader(M2, EIGHT));
    private static final Optional<KnownLeader> NO_LEADER = Optional.empty();

    private final ReplicaCoordinator coordinator = new ReplicaCoordinator();
    private long seconds = 1;

    /** The coordinator's inputs other than the node's local data. */
    private enum Fact {
        LEADER_SERVES,
        LEADER_HAS_SERVED,
        STANDBY_IS_OUTDATED,
        NEEDS_INSTALLED_MASTER,
        FROM_UNMANAGED_MASTER,
        HAS_UNFOLLOWED_UNMANAGED_MASTER,
        MAY_IMPORT_METADATA,
        AWAITS_UNMANAGED_MASTER,
        NO_IMPORT_PERMIT,
        HAS_INSTALLATION,
        MAY_CREATE_METADATA
    }

    private record FixedInputs(long metadataId, Set<Fact> facts) implements ReplicaInputs {
        @Override
        public boolean isServing(KnownLeader leader) {
            return facts.contains(Fact.LEADER_SERVES);
        }

        @Override
        public boolean hasServed(KnownLeader leader) {
            return facts.contains(Fact.LEADER_HAS_SERVED) || facts.contains(Fact.LEADER_SERVES);
        }

        @Override
        public OptionalLong leaderMetadataId() {
            return metadataId == 0 ? OptionalLong.empty() : OptionalLong.of(metadataId);
        }

        @Override
        public boolean isStandbyOutdated() {
            return facts.contains(Fact.STANDBY_IS_OUTDATED);
        }

        @Override
        public boolean standbyNeedsRestart() {
            return facts.contains(Fact.NEEDS_INSTALLED_MASTER);
        }

        @Override
        public boolean isFromUnmanagedMaster() {
            return facts.contains(Fact.FROM_UNMANAGED_MASTER);
        }

        @Override
        public boolean hasUnfollowedUnmanagedMaster() {
            return facts.contains(Fact.HAS_UNFOLLOWED_UNMANAGED_MASTER);
        }

        @Override
        public boolean mayImportMetadata() {
            return facts.contains(Fact.MAY_IMPORT_METADATA);
        }

        @Override
        public boolean awaitsUnmanagedMaster() {
            return facts.contains(Fact.AWAITS_UNMANAGED_MASTER);
        }

        @Override
        public boolean hasImportPermit() {
            return !facts.contains(Fact.NO_IMPORT_PERMIT);
        }

        @Override
        public boolean hasInstallation() {
            return facts.contains(Fact.HAS_INSTALLATION);
        }

        @Override
        public boolean mayCreateMetadata() {
            return facts.contains(Fact.MAY_CREATE_METADATA);
        }
    }

    private Step next(LocalData data, Optional<KnownLeader> leader, ReplicaInputs inputs) {
        return coordinator.nextForStandby(data, leader, inputs, TimeUnit.SECONDS.toNanos(seconds));
    }

    private static ReplicaInputs given(Fact... facts) {
        var set = EnumSet.noneOf(Fact.class);
        set.addAll(List.of(facts));
        return new FixedInputs(ID, set);
    }

    private static LocalData standby(long epoch, long version, boolean replicating) {
        return new LocalData.Standby(new Position(epoch, version), ID, replicating);
    }

    private static LocalData files(Lineage lineage) {
        return new LocalData.Files(lineage, OptionalLong.empty(), ID);
    }

    private static BuildReplica build(Source source) {
        return new BuildReplica(source, Optional.empty());
    }

    private static BuildReplica build(Source source, long lostFrom, long withEpoch) {
        return new BuildReplica(source, Optional.of(new Lost(lostFrom, withEpoch)));
    }

    // The node has a hot standby.

    @Test
    void standbyWithPrefixOfLeadersLogStartsAndKeepsReplicating() {
        ReplicaInputs inputs = given(Fact.LEADER_SERVES);

        assertThat(next(standby(7, 90, false), FIRST, inputs)).isEqualTo(new Replicate());
        assertThat(next(standby(7, 95, true), FIRST, inputs)).isEqualTo(new NoChange());
    }

    @Test
    void stopsReplicatingFromFormerLeaderBeforeCheckingForDivergence() {
        ReplicaInputs inputs = given(Fact.LEADER_SERVES);
        next(standby(7, 90, false), FIRST, inputs);

        assertThat(next(standby(7, 99, true), SECOND, inputs)).isEqualTo(new StopReplicating());
        assertThat(next(standby(7, 101, false), SECOND, inputs))
                .as("the former leader has sent more entries in the meantime")
                .isEqualTo(new Discard("the standby's changelog has diverged from the leader's at version 100", true));
    }

    @Test
    void discardsStandbyAndItsFilesWhenHistoryIsUnrelated() {
        assertThat(next(standby(6, 90, false), SECOND, given(Fact.LEADER_SERVES)))
                .isEqualTo(new Discard("the standby's history is unrelated to the leader's", false));
    }

    @Test
    void discardsStandbyWithoutEpochOnceLeaderServes() {
        assertThat(next(standby(0, 90, true), SECOND, given(Fact.LEADER_SERVES)))
                .as("the standby was following the unmanaged mfsmaster on this host")
                .isEqualTo(new StopReplicating());
        assertThat(next(standby(0, 90, false), SECOND, given(Fact.LEADER_SERVES)))
                .isInstanceOf(Discard.class);
    }

    @Test
    void discardsMetadataOfAnotherClusterRegardlessOfPosition() {
        var foreign = new LocalData.Standby(new Position(8, 120), ID + 1, true);

        assertThat(next(foreign, SECOND, given(Fact.LEADER_SERVES)))
                .isEqualTo(new Discard("the standby's metadata belongs to another cluster", false));
        assertThat(next(new LocalData.Files(EIGHT, OptionalLong.empty(), ID + 1), SECOND, given(Fact.LEADER_SERVES)))
                .as("files of another cluster are not used either")
                .isEqualTo(build(Source.LEADER));
    }

    @Test
    void keepsOutdatedStandbyWhileBuildingNewReplica() {
        next(standby(8, 120, false), SECOND, given(Fact.LEADER_SERVES));

        assertThat(next(standby(8, 120, true), SECOND, given(Fact.LEADER_SERVES, Fact.STANDBY_IS_OUTDATED)))
                .isEqualTo(build(Source.LEADER));
    }

    @Test
    void reloadsLocalFilesWithInstalledMasterIfStandbyIsTooOldAndLeaderIsLost() {
        next(standby(8, 120, false), SECOND, given(Fact.LEADER_SERVES));
        ReplicaInputs upgraded = given(Fact.LEADER_HAS_SERVED, Fact.STANDBY_IS_OUTDATED, Fact.NEEDS_INSTALLED_MASTER);

        assertThat(next(standby(8, 120, true), SECOND, upgraded))
                .isEqualTo(new Discard("only a new mfsmaster can take over", true));
        assertThat(next(files(EIGHT), SECOND, upgraded)).isEqualTo(build(Source.LOCAL_FILES));
    }

    @Test
    void keepsOutdatedStandbyThatCanTakeOverFromLostLeader() {
        next(standby(8, 120, false), SECOND, given(Fact.LEADER_SERVES));

        assertThat(next(standby(8, 120, true), SECOND, given(Fact.LEADER_HAS_SERVED, Fact.STANDBY_IS_OUTDATED)))
                .isEqualTo(new NoChange());
    }

    // The node has only files.

    @Test
    void buildsFromFormerLeadersFilesWithoutDivergedEntries() {
        assertThat(next(files(SEVEN), SECOND, given(Fact.LEADER_HAS_SERVED)))
                .isEqualTo(build(Source.LOCAL_FILES, 100, 8));
    }

    @Test
    void discardsNothingForLeaderThatHasNotServed() {
        assertThat(next(standby(7, 120, false), SECOND, given())).isEqualTo(new NoChange());
        assertThat(next(standby(6, 120, false), SECOND, given())).isEqualTo(new NoChange());
        assertThat(next(files(SEVEN), SECOND, given())).isEqualTo(build(Source.LOCAL_FILES));
    }

    @Test
    void keepsEntriesOfEpochLaterThanLeaders() {
        ReplicaInputs inputs = given(Fact.LEADER_SERVES);

        assertThat(next(standby(8, 120, false), FIRST, inputs))
                .as("the node has campaigned in the meantime and fetched entries of the later epoch")
                .isEqualTo(new NoChange());
        assertThat(next(files(EIGHT), FIRST, inputs)).isEqualTo(build(Source.LOCAL_FILES));
    }

    @Test
    void alternatesBetweenLocalFilesAndLeaderAfterFailedBuilds() {
        ReplicaInputs inputs = given(Fact.LEADER_SERVES);

        coordinator.onBuildFailed(Source.LOCAL_FILES);
        assertThat(next(files(SEVEN), SECOND, inputs))
                .as("the entries that only this node had are still reported as lost")
                .isEqualTo(build(Source.LEADER, 100, 8));
        coordinator.onBuildFailed(Source.LOCAL_FILES);
        assertThat(next(files(SEVEN), SECOND, inputs)).isEqualTo(build(Source.LOCAL_FILES, 100, 8));
    }

    @Test
    void prefersLeaderOverLocalFilesAfterStandbyFailure() {
        coordinator.onStandbyFailed(false);

        assertThat(next(files(EIGHT), SECOND, given(Fact.LEADER_SERVES))).isEqualTo(build(Source.LEADER));
        assertThat(next(files(EIGHT), NO_LEADER, given()))
                .as("without a leader, the local files are the only source")
                .isEqualTo(build(Source.LOCAL_FILES));

        coordinator.onReplicaBuilt();
        assertThat(next(files(EIGHT), SECOND, given(Fact.LEADER_SERVES))).isEqualTo(build(Source.LOCAL_FILES));
    }

    @Test
    void fallsBackToLocalFilesWithBackoffWhenLeaderIsNotServing() {
        ReplicaInputs failedLeader = given(Fact.LEADER_HAS_SERVED);
        coordinator.onStandbyFailed(false);
        assertThat(next(files(SEVEN), SECOND, failedLeader))
                .as("the leader may start serving shortly")
                .isInstanceOf(Wait.class);

        seconds += 3;
        assertThat(next(files(SEVEN), SECOND, failedLeader)).isEqualTo(build(Source.LOCAL_FILES, 100, 8));

        coordinator.onBuildFailed(Source.LOCAL_FILES);
        coordinator.onBuildFailed(Source.LOCAL_FILES);
        assertThat(next(files(SEVEN), SECOND, failedLeader))
                .as("builds from the local files have failed")
                .isInstanceOf(Wait.class);
        seconds += 11;
        assertThat(next(files(SEVEN), SECOND, failedLeader)).isInstanceOf(Wait.class);
        seconds += 1;
        assertThat(next(files(SEVEN), SECOND, failedLeader))
                .as("the local files are retried after an increasing delay")
                .isEqualTo(build(Source.LOCAL_FILES, 100, 8));
    }

    @Test
    void retriesLocalFilesPromptlyAfterAnEntryWasSkipped() {
        ReplicaInputs failedLeader = given(Fact.LEADER_HAS_SERVED);
        for (int failures = 0; failures < 7; failures++) {
            coordinator.onBuildKilled();
        }
        assertThat(next(files(EIGHT), SECOND, failedLeader)).isInstanceOf(Wait.class);
        seconds += 3;
        assertThat(next(files(EIGHT), SECOND, failedLeader)).isInstanceOf(Wait.class);

        coordinator.onEntrySkipped();

        assertThat(next(files(EIGHT), SECOND, failedLeader)).isEqualTo(build(Source.LOCAL_FILES));
    }

    @Test
    void omitsEntriesWrittenByFailedTakeover() {
        var failed = new LocalData.Files(SEVEN, OptionalLong.of(95), ID);

        assertThat(next(failed, NO_LEADER, given())).isEqualTo(build(Source.LOCAL_FILES, 95, 0));
        assertThat(next(failed, SECOND, given(Fact.LEADER_HAS_SERVED))).isEqualTo(build(Source.LOCAL_FILES, 95, 0));
    }

    // The node has no data.

    @Test
    void emptyNodeWaitsUntilLeaderServes() {
        assertThat(next(new LocalData.None(), SECOND, given())).isEqualTo(new Wait("m2 is not serving yet"));
        assertThat(next(new LocalData.None(), SECOND, given(Fact.LEADER_SERVES)))
                .isEqualTo(build(Source.LEADER));
    }

    @Test
    void nodeThatLostItsDataDoesNotImportOrCreateMetadata() {
        assertThat(next(new LocalData.None(), NO_LEADER, given(Fact.HAS_INSTALLATION, Fact.MAY_CREATE_METADATA)))
                .isInstanceOf(Wait.class);
    }

    @Test
    void newMemberCreatesEmptyFileSystemOnlyIfNothingCanBeImported() {
        assertThat(next(
                        new LocalData.None(),
                        NO_LEADER,
                        given(Fact.MAY_IMPORT_METADATA, Fact.HAS_UNFOLLOWED_UNMANAGED_MASTER, Fact.HAS_INSTALLATION)))
                .isEqualTo(build(Source.UNMANAGED_MASTER));
        assertThat(next(
                        new LocalData.None(),
                        NO_LEADER,
                        given(Fact.MAY_IMPORT_METADATA, Fact.HAS_INSTALLATION, Fact.MAY_CREATE_METADATA)))
                .isEqualTo(build(Source.INSTALLATION));
        assertThat(next(new LocalData.None(), NO_LEADER, given(Fact.MAY_IMPORT_METADATA, Fact.MAY_CREATE_METADATA)))
                .isEqualTo(build(Source.EMPTY));
        assertThat(next(new LocalData.None(), NO_LEADER, given(Fact.MAY_IMPORT_METADATA)))
                .isInstanceOf(Wait.class);
    }

    // The host has an unmanaged mfsmaster.

    @Test
    void standbyFollowsUnmanagedMasterBeforeFirstElection() {
        ReplicaInputs inputs = given(Fact.MAY_IMPORT_METADATA, Fact.FROM_UNMANAGED_MASTER, Fact.HAS_INSTALLATION);

        assertThat(next(standby(0, 90, false), NO_LEADER, inputs)).isEqualTo(new Replicate());
        assertThat(next(standby(0, 90, true), NO_LEADER, inputs)).isEqualTo(new NoChange());
    }

    @Test
    void keepsNoStandbyWhileMasterThatAwaitsAdoptionIsStopped() {
        for (Fact other : List.of(Fact.HAS_INSTALLATION, Fact.MAY_CREATE_METADATA)) {
            ReplicaInputs inputs = given(Fact.MAY_IMPORT_METADATA, Fact.AWAITS_UNMANAGED_MASTER, other);

            assertThat(next(standby(0, 90, true), NO_LEADER, inputs)).isInstanceOf(Discard.class);
            assertThat(next(files(Lineage.EMPTY), NO_LEADER, inputs)).isInstanceOf(Step.Wait.class);
            assertThat(next(new LocalData.None(), NO_LEADER, inputs)).isInstanceOf(Step.Wait.class);
        }
    }

    @Test
    void rebuildsReplicaAfterUnmanagedMasterRestarts() {
        ReplicaInputs inputs =
                given(Fact.MAY_IMPORT_METADATA, Fact.HAS_UNFOLLOWED_UNMANAGED_MASTER, Fact.HAS_INSTALLATION);

        assertThat(next(standby(0, 90, true), NO_LEADER, inputs)).isInstanceOf(Discard.class);
        assertThat(next(files(Lineage.EMPTY), NO_LEADER, inputs)).isEqualTo(build(Source.UNMANAGED_MASTER));
    }

    @Test
    void prefersInstallationOverFilesCopiedBeforeFirstElection() {
        assertThat(next(files(Lineage.EMPTY), NO_LEADER, given(Fact.MAY_IMPORT_METADATA, Fact.HAS_INSTALLATION)))
                .isEqualTo(build(Source.INSTALLATION));
        assertThat(next(files(Lineage.EMPTY), NO_LEADER, given(Fact.MAY_IMPORT_METADATA)))
                .isEqualTo(build(Source.LOCAL_FILES));
    }

    @Test
    void servingNodeNeedsNoChange() {
        assertThat(next(new LocalData.Served(), SECOND, given())).isEqualTo(new NoChange());
    }

    @Test
    void nodeWithoutPermitNeitherImportsNorReplacesItsInstallation() {
        for (Fact other : List.of(Fact.MAY_CREATE_METADATA, Fact.HAS_UNFOLLOWED_UNMANAGED_MASTER)) {
            ReplicaInputs inputs = given(Fact.MAY_IMPORT_METADATA, Fact.HAS_INSTALLATION, Fact.NO_IMPORT_PERMIT, other);

            assertThat(next(new LocalData.None(), NO_LEADER, inputs)).isInstanceOf(Wait.class);
            assertThat(next(files(Lineage.EMPTY), NO_LEADER, inputs)).isInstanceOf(Wait.class);
        }
    }

    @Test
    void standbyFromBeforeRollbackIsKeptUntilLeaderServesAndThenRebuiltFromLeader() {
        Optional<KnownLeader> leader = Optional.of(new KnownLeader(
                M1, SEVEN.followedBy(new EpochRecord(8, M1, RollbackVersion.after(100), Reason.MASTER_LOST))));

        assertThat(next(standby(7, 100, false), leader, given())).isEqualTo(new NoChange());
        assertThat(next(standby(7, 100, false), leader, given(Fact.LEADER_SERVES)))
                .isEqualTo(new Discard("the metadata was rolled back", true));
        assertThat(next(files(SEVEN), leader, given(Fact.LEADER_SERVES)))
                .isInstanceOfSatisfying(
                        BuildReplica.class, step -> assertThat(step.source()).isEqualTo(Source.LEADER));
        assertThat(next(standby(8, RollbackVersion.after(100), false), leader, given(Fact.LEADER_SERVES)))
                .isEqualTo(new Replicate());
    }

    @Test
    void standbyReplicatesAfterForcedFailoverHasDiscardedRollback() {
        Optional<KnownLeader> leader = Optional.of(new KnownLeader(
                M1,
                SEVEN.followedBy(new EpochRecord(8, M1, RollbackVersion.after(100), Reason.MASTER_LOST))
                        .followedBy(new EpochRecord(9, M1, 100, Reason.FORCED))));

        assertThat(next(standby(9, 120, false), leader, given(Fact.LEADER_SERVES)))
                .isEqualTo(new Replicate());
        assertThat(next(standby(7, 90, false), leader, given(Fact.LEADER_SERVES)))
                .isEqualTo(new Replicate());
    }

    // The node stores the leader's entries while it loads.

    private Step nextOfAll(LocalData data, Fact... facts) {
        return coordinator.next(data, SECOND, given(facts), TimeUnit.SECONDS.toNanos(seconds));
    }

    private static LocalData log(Lineage lineage, long version, boolean replicating) {
        return new LocalData.Log(lineage, version, ID, replicating);
    }

    @Test
    void replicatesIntoFilesBeforeLoadingThemButOnlyFromLeaderThatHasServed() {
        assertThat(nextOfAll(files(SEVEN))).isEqualTo(build(Source.LOCAL_FILES));

        assertThat(nextOfAll(files(SEVEN), Fact.LEADER_SERVES))
                .isEqualTo(new Step.PrepareLog(Source.LOCAL_FILES, 100, Optional.of(new Lost(100, 8))));
        assertThat(nextOfAll(files(SEVEN), Fact.LEADER_SERVES)).isEqualTo(new NoChange());
        coordinator.onLogPrepared(false);

        assertThat(nextOfAll(log(SEVEN, 100, false), Fact.LEADER_SERVES)).isEqualTo(new Replicate());
        assertThat(nextOfAll(log(SEVEN, 100, true), Fact.LEADER_SERVES)).isEqualTo(build(Source.LOCAL_FILES));
    }

    @Test
    void discardsLogThatHasDiverged() {
        assertThat(nextOfAll(log(SEVEN, 101, false), Fact.LEADER_SERVES)).isInstanceOf(Discard.class);
    }

    @Test
    void filesThatCannotBeLoadedAreNoSecondCopy() {
        coordinator.onBuildFailed(Source.LOCAL_FILES);

        assertThat(nextOfAll(log(EIGHT, 120, true), Fact.LEADER_SERVES)).isInstanceOf(Discard.class);
        assertThat(nextOfAll(files(EIGHT), Fact.LEADER_SERVES)).isEqualTo(build(Source.LEADER));
    }

    @Test
    void keepsStoringEntriesAfterLoadWasKilled() {
        coordinator.onBuildKilled();

        assertThat(nextOfAll(files(EIGHT), Fact.LEADER_SERVES)).isInstanceOf(Step.PrepareLog.class);
    }

    @Test
    void keepsStoringEntriesAfterStandbyWasKilledButNotAfterItRejectedOne() {
        coordinator.onStandbyFailed(false);
        assertThat(nextOfAll(files(EIGHT), Fact.LEADER_SERVES)).isInstanceOf(Step.PrepareLog.class);
        coordinator.onLogPrepared(false);

        coordinator.onStandbyFailed(true);
        assertThat(nextOfAll(files(EIGHT), Fact.LEADER_SERVES)).isEqualTo(build(Source.LEADER));
    }

    @Test
    void storesOnlyOneDownloadWithoutLoadingIt() {
        assertThat(nextOfAll(new LocalData.None(), Fact.LEADER_SERVES))
                .isEqualTo(new Step.PrepareLog(Source.LEADER, 0, Optional.empty()));
        coordinator.onLogPrepared(false);

        coordinator.onReplicationFailed();
        assertThat(nextOfAll(files(EIGHT), Fact.LEADER_SERVES)).isEqualTo(build(Source.LEADER));
    }
}

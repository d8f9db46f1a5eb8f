package org.mfsha.core.replica;

import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Lineage.Relation;
import org.mfsha.core.history.Position;
import org.mfsha.core.history.RollbackVersion;

/**
 * Decides the next step for a candidate's replica. A follower's replica must be a prefix of the leader's history, but a
 * leader that has not served yet cannot cause a replica to be discarded. A node without a leader keeps its data. Not
 * thread-safe.
 *
 * <p>A node does not need a loaded standby to store the leader's entries. It replicates and acknowledges them as soon
 * as it has files from which it could rebuild the leader's metadata, even while mfsmaster is still loading these files.
 */
public final class ReplicaCoordinator {
    /** How long to wait for a leader to serve before it is assumed to have failed. Longer than a takeover. */
    private static final long INITIAL_LEADER_TIMEOUT_NANOS = 3_000_000_000L;

    private static final long MAX_LEADER_TIMEOUT_NANOS = 60_000_000_000L;

    /** Means that all entries are part of the cluster's history. */
    private static final long NO_END = Long.MAX_VALUE;

    /** What is known about the local files. */
    private enum FileCondition {
        USABLE,
        /** The leader cannot provide the entries that follow the last one in the files. */
        OUTDATED,
        /**
         * The local files could not be loaded or written. The node does not store the leader's entries until mfsmaster
         * has loaded a replica.
         */
        SUSPECT
    }

    private FileCondition condition = FileCondition.USABLE;
    private Optional<Step.Source> preparing = Optional.empty();

    /**
     * Whether this node has downloaded the leader's metadata, and mfsmaster has not loaded it yet. No further download
     * starts meanwhile, so that unloaded downloads cannot fill the disk.
     */
    private boolean downloaded;

    private Optional<KnownLeader> replicatingFrom = Optional.empty();
    private boolean preferLocalFiles = true;
    private Optional<KnownLeader> awaitedLeader = Optional.empty();
    private long awaitedSince;
    private long leaderTimeoutNanos = INITIAL_LEADER_TIMEOUT_NANOS;

    /** Records that a standby is running on a newly built replica. */
    public void onReplicaBuilt() {
        condition = FileCondition.USABLE;
        downloaded = false;
        preferLocalFiles = true;
        leaderTimeoutNanos = INITIAL_LEADER_TIMEOUT_NANOS;
    }

    /**
     * Records that a build has failed. Further attempts alternate between the local files and the leader as the source.
     */
    public void onBuildFailed(Step.Source source) {
        condition = source == Step.Source.LOCAL_FILES ? FileCondition.SUSPECT : condition;
        onBuildKilled();
    }

    /**
     * Records that building the replica has failed although its files are intact: another process has killed mfsmaster,
     * mfsmaster is too old, or it has rejected an entry that the operator could skip. Unlike after
     * {@link #onBuildFailed}, the node may still store the leader's entries in the local files.
     */
    public void onBuildKilled() {
        preferLocalFiles = !preferLocalFiles;
        awaitedLeader = Optional.empty();
        leaderTimeoutNanos = Math.min(2 * leaderTimeoutNanos, MAX_LEADER_TIMEOUT_NANOS);
    }

    /**
     * Records that the standby has exited or could not continue. The cause is probably in its files, so the next
     * replica is built from the leader.
     *
     * @param filesFailed whether the local files can no longer be trusted to store the leader's entries, for example
     *     after a failure of the disk
     */
    public void onStandbyFailed(boolean filesFailed) {
        condition = filesFailed ? FileCondition.SUSPECT : condition;
        preferLocalFiles = false;
        awaitedLeader = Optional.empty();
    }

    /**
     * Records that a changelog entry that mfsmaster has rejected is skipped from now on. This resets the time for which
     * the next build of the replica waits for the leader, which the failed builds had increased.
     */
    public void onEntrySkipped() {
        leaderTimeoutNanos = INITIAL_LEADER_TIMEOUT_NANOS;
    }

    /** Records that the leader cannot provide the entries that continue the local log. */
    public void onReplicationFailed() {
        condition = FileCondition.OUTDATED;
        onStandbyFailed(false);
    }

    /**
     * Records the end of a {@link Step.PrepareLog}.
     *
     * @param failed whether there was an error; the node then replicates only after it has loaded a replica
     */
    public void onLogPrepared(boolean failed) {
        if (failed) {
            condition = FileCondition.SUSPECT;
        } else if (preparing.equals(Optional.of(Step.Source.LEADER))) {
            condition = FileCondition.USABLE;
            downloaded = true;
            preferLocalFiles = true;
        }
        preparing = Optional.empty();
    }

    /**
     * Records that a {@link Step.PrepareLog} has ended without effect, because the local data has changed meanwhile.
     */
    public void onLogAbandoned() {
        preparing = Optional.empty();
    }

    /**
     * Returns the next step. The caller must call this method again after {@link Step.Replicate},
     * {@link Step.StopReplicating} and {@link Step.Discard}.
     *
     * @param leader the leader that this node follows; empty if it has not seen one yet
     * @param now the current time, in nanoseconds of a monotonic clock
     */
    public Step next(LocalData data, Optional<KnownLeader> leader, ReplicaInputs inputs, long now) {
        return leader.flatMap(known -> nextForLog(data, known, inputs))
                .orElseGet(() -> nextForStandby(data, leader, inputs, now));
    }

    /** Returns the step that lets a node without a standby store the leader's entries; empty if there is none. */
    private Optional<Step> nextForLog(LocalData data, KnownLeader leader, ReplicaInputs inputs) {
        return switch (data) {
            case LocalData.Standby _, LocalData.Served _ -> Optional.empty();
            case LocalData.Log _
            when condition != FileCondition.USABLE ->
                Optional.of(new Step.Discard("the files could not be loaded", true));
            case LocalData.Log(Lineage lineage, long nextVersion, long metadataId, boolean replicating) -> {
                var log = new LocalData.Standby(new Position(lineage.epoch(), nextVersion), metadataId, replicating);
                Step step = followLeader(leader, log, inputs);
                yield step instanceof Step.NoChange ? Optional.empty() : Optional.of(step);
            }
            case LocalData.None _, LocalData.Files _ when preparing.isPresent() -> Optional.of(new Step.NoChange());
            case LocalData.None _ -> prepareDownload(leader, 0, Optional.empty(), inputs);
            case LocalData.Files local
            when condition != FileCondition.SUSPECT
                    && isAuthoritative(leader, local.lineage().epoch(), inputs) -> {
                long end = endOfHistory(local, Optional.of(leader), inputs);
                yield end == 0 || condition == FileCondition.OUTDATED
                        ? prepareDownload(leader, end, lost(leader, local, end), inputs)
                        : prepare(Step.Source.LOCAL_FILES, end, lost(leader, local, end));
            }
            case LocalData.Files _ -> Optional.empty();
        };
    }

    private Optional<Step> prepareDownload(
            KnownLeader leader, long end, Optional<Step.Lost> lost, ReplicaInputs inputs) {
        return inputs.isServing(leader) && !downloaded && condition != FileCondition.SUSPECT
                ? prepare(Step.Source.LEADER, end, lost)
                : Optional.empty();
    }

    private Optional<Step> prepare(Step.Source source, long end, Optional<Step.Lost> lost) {
        preparing = Optional.of(source);
        return Optional.of(new Step.PrepareLog(source, end, lost));
    }

    /** Returns the step that provides a hot standby, or keeps it replicating. */
    Step nextForStandby(LocalData data, Optional<KnownLeader> leader, ReplicaInputs inputs, long now) {
        if (!awaitedLeader.equals(leader) || leader.filter(inputs::isServing).isPresent()) {
            awaitedLeader = leader;
            awaitedSince = now;
        }
        if (leader.isEmpty() && inputs.awaitsUnmanagedMaster()) {
            return data instanceof LocalData.Standby
                    ? new Step.Discard("the unmanaged mfsmaster has stopped", true)
                    : new Step.Wait("the mfsmaster that is to be adopted is not running: start it, or run"
                            + " `mfsha init --import` on that host to let mfsha serve its metadata");
        }
        return switch (data) {
            case LocalData.None _ -> buildFromOtherSource(leader, Optional.empty(), inputs);
            case LocalData.Files files when leader.isPresent() -> buildForLeader(leader.get(), files, inputs, now);
            case LocalData.Files files -> buildWithoutLeader(files, inputs);
            // The build needs no upper limit on the version, because no entry of this log is known to have diverged.
            case LocalData.Log _ ->
                leader.isEmpty() || usesLocalFiles(now)
                        ? new Step.BuildReplica(Step.Source.LOCAL_FILES, Optional.empty())
                        : buildFromOtherSource(leader, Optional.empty(), inputs);
            // The files are kept for the new mfsmaster, because there may be no leader to download from.
            case LocalData.Standby _
            when inputs.standbyNeedsRestart() -> new Step.Discard("only a new mfsmaster can take over", true);
            case LocalData.Standby standby when leader.isPresent() -> followLeader(leader.get(), standby, inputs);
            case LocalData.Standby standby -> followUnmanagedMaster(standby, inputs);
            case LocalData.Served _ -> new Step.NoChange();
        };
    }

    private Step followLeader(KnownLeader leader, LocalData.Standby standby, ReplicaInputs inputs) {
        if (isForeign(standby.metadataId(), inputs)) {
            return new Step.Discard("the standby's metadata belongs to another cluster", false);
        }
        if (standby.replicating()) {
            if (!replicatingFrom.equals(Optional.of(leader))) {
                return new Step.StopReplicating(); // The former leader's log may have diverged.
            }
            return inputs.isStandbyOutdated() && inputs.isServing(leader)
                    ? new Step.BuildReplica(Step.Source.LEADER, Optional.empty())
                    : new Step.NoChange();
        }
        Relation relation = leader.relationOf(standby.position());
        if (!(relation instanceof Relation.Prefix)
                && !isAuthoritative(leader, standby.position().epoch(), inputs)) {
            return new Step.NoChange();
        }
        return switch (relation) {
            // The standby must not enter the leader's epoch with metadata from before a rollback.
            case Relation.Prefix _
            when RollbackVersion.follows(standby.position(), leader.lineage()) ->
                inputs.isServing(leader) ? discardAfterRollback() : new Step.NoChange();
            case Relation.Prefix _ -> replicateFrom(Optional.of(leader));
            case Relation.DivergesAt(long version) ->
                new Step.Discard("the standby's changelog has diverged from the leader's at version " + version, true);
            case Relation.Unrelated _ -> new Step.Discard("the standby's history is unrelated to the leader's", false);
        };
    }

    private Step discardAfterRollback() {
        condition = FileCondition.OUTDATED;
        preferLocalFiles = false;
        return new Step.Discard("the metadata was rolled back", true);
    }

    private Step followUnmanagedMaster(LocalData.Standby standby, ReplicaInputs inputs) {
        if (inputs.hasUnfollowedUnmanagedMaster()) {
            return new Step.Discard(
                    "an unmanaged mfsmaster is serving on this host, and the "
                            + "standby does not have its changelog entries",
                    true);
        }
        if (!inputs.isFromUnmanagedMaster()) {
            return new Step.NoChange();
        }
        if (inputs.isStandbyOutdated()) {
            return new Step.Discard("the standby's mfsmaster process is outdated", true);
        }
        return standby.replicating() ? new Step.NoChange() : replicateFrom(Optional.empty());
    }

    private Step replicateFrom(Optional<KnownLeader> source) {
        replicatingFrom = source;
        return new Step.Replicate();
    }

    /**
     * Returns whether the leader determines which entries of the given epoch are part of the history. That requires
     * that it has served, in that epoch or a later one. A node that has campaigned may have entries from an epoch later
     * than that of the leader it still follows. That leader is then either deposed or about to bump its epoch, because
     * a node with entries from an epoch has promised that epoch and grants no lease for an earlier one.
     */
    private static boolean isAuthoritative(KnownLeader leader, long epoch, ReplicaInputs inputs) {
        return epoch <= leader.epoch() && inputs.hasServed(leader);
    }

    /**
     * Returns whether the metadata belongs to another cluster. Two clusters may have the same epochs and versions, but
     * not the same metadata ID.
     */
    private static boolean isForeign(long metadataId, ReplicaInputs inputs) {
        OptionalLong leaderMetadataId = inputs.leaderMetadataId();
        return leaderMetadataId.isPresent() && leaderMetadataId.getAsLong() != metadataId;
    }

    /**
     * Returns the first version in the files that is known not to be part of the cluster's history, 0 if none of their
     * content is part of it, or {@link Long#MAX_VALUE} if all of it may be.
     */
    public static long endOfHistory(LocalData.Files files, Optional<KnownLeader> leader, ReplicaInputs inputs) {
        long end = files.end().orElse(NO_END);
        if (leader.isEmpty()) {
            return end;
        }
        if (isForeign(files.metadataId(), inputs)) {
            return 0;
        }
        if (!isAuthoritative(leader.get(), files.lineage().epoch(), inputs)) {
            return end;
        }
        return switch (leader.get().relationOf(new Position(files.lineage().epoch(), Long.MAX_VALUE))) {
            case Relation.Prefix _ -> end;
            case Relation.DivergesAt(long version) -> Math.min(version, end);
            case Relation.Unrelated _ -> 0;
        };
    }

    private Step buildForLeader(KnownLeader leader, LocalData.Files files, ReplicaInputs inputs, long now) {
        long end = endOfHistory(files, Optional.of(leader), inputs);
        Optional<Step.Lost> lost = lost(leader, files, end);
        return end > 0 && usesLocalFiles(now)
                ? new Step.BuildReplica(Step.Source.LOCAL_FILES, lost)
                : buildFromOtherSource(Optional.of(leader), lost, inputs);
    }

    /**
     * Returns whether to build the replica from the local files. If the leader is the preferred source, the files are
     * still used once the leader has failed to start serving within the timeout.
     */
    private boolean usesLocalFiles(long now) {
        return preferLocalFiles || now - awaitedSince >= leaderTimeoutNanos;
    }

    private static Optional<Step.Lost> lost(KnownLeader leader, LocalData.Files files, long end) {
        boolean wasServed = end != files.end().orElse(NO_END);
        return end == 0 || end == NO_END
                ? Optional.empty()
                : Optional.of(new Step.Lost(
                        end, wasServed ? leader.epochAfter(files.lineage().epoch()) : 0));
    }

    /** Returns the entries of the files that are known not to be part of the cluster's history. */
    public static Optional<Step.Lost> lostEntries(LocalData.Files files, KnownLeader leader, ReplicaInputs inputs) {
        return lost(leader, files, endOfHistory(files, Optional.of(leader), inputs));
    }

    private static Step buildWithoutLeader(LocalData.Files files, ReplicaInputs inputs) {
        // These files were copied before the first election, and an mfsmaster may have changed the installation since.
        if (files.lineage().records().isEmpty() && inputs.mayImportMetadata() && inputs.hasInstallation()) {
            return buildFromOtherSource(Optional.empty(), Optional.empty(), inputs);
        }
        Optional<Step.Lost> unserved =
                files.end().isPresent() ? Optional.of(new Step.Lost(files.end().getAsLong(), 0)) : Optional.empty();
        return new Step.BuildReplica(Step.Source.LOCAL_FILES, unserved);
    }

    /**
     * Builds the replica from the leader or, on a new member, from a MooseFS installation or as an empty file system.
     */
    private static Step buildFromOtherSource(
            Optional<KnownLeader> leader, Optional<Step.Lost> lost, ReplicaInputs inputs) {
        if (leader.isPresent()) {
            return inputs.isServing(leader.get())
                    ? new Step.BuildReplica(Step.Source.LEADER, lost)
                    : new Step.Wait(leader.get().id() + " is not serving yet");
        }
        if (!inputs.mayImportMetadata()) {
            return new Step.Wait("the local metadata is lost, and there is no leader to download it from");
        }
        if (inputs.hasInstallation() && !inputs.hasImportPermit()) {
            return new Step.Wait("there is no leader, and the metadata in MASTER_DATA_PATH is not imported because it"
                    + " may be outdated; only if it is the current metadata, run `mfsha init --import` on that host");
        }
        if (inputs.hasUnfollowedUnmanagedMaster()) {
            return new Step.BuildReplica(Step.Source.UNMANAGED_MASTER, lost);
        }
        if (inputs.hasInstallation()) {
            return new Step.BuildReplica(Step.Source.INSTALLATION, lost);
        }
        return inputs.mayCreateMetadata()
                ? new Step.BuildReplica(Step.Source.EMPTY, lost)
                : new Step.Wait("this node has no metadata, and there is no leader to download it from");
    }
}

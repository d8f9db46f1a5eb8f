package org.mfsha.agent.standby.state;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.mfsha.agent.leader.ActiveMaster;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.LocalData;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.ChangelogSearch;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.node.installation.InstallationFiles;
import org.mfsha.node.storage.QuarantineMarker;
import org.mfsha.node.storage.ReplicaContents;

/**
 * Metadata on disk that no mfsmaster has loaded: the files of a former leader or standby, or those that the agent finds
 * at startup. They may be the only remaining copy, so this node still reports their log position and serves their
 * changelog entries to other nodes.
 *
 * @param directory the replica directory, which contains the checkpoint and the changelogs
 * @param leaderLogFiles the files of the leader log, if there is one, oldest first
 * @param lineage the epochs that the entries belong to
 * @param cutoffVersion the first version to exclude, if the entries from that version on are known to be invalid
 * @param metadataId the ID that MooseFS assigned to the metadata
 * @param nextVersion the version after the last entry
 * @param readableLogs the open changelog files from which entries can be served to other nodes
 * @param scanned the files from which all entries before {@code nextVersion} were read; empty if the data was in use
 *     until now, in which case mfsmaster's own changelog may have later entries
 */
public record DiskData(
        Path directory,
        List<Path> leaderLogFiles,
        Lineage lineage,
        OptionalLong cutoffVersion,
        long metadataId,
        long nextVersion,
        List<ChangelogFile> readableLogs,
        Optional<ReplicaContents> scanned) {
    private static final Logger LOG = System.getLogger(DiskData.class.getName());

    public DiskData {
        leaderLogFiles = List.copyOf(leaderLogFiles);
        readableLogs = List.copyOf(readableLogs);
    }

    /**
     * Scans a replica directory, without modifying it. The result ends before the first entry that is missing or
     * damaged in all files, or that its {@link QuarantineMarker} marks as not part of the committed history.
     *
     * @throws IOException if the directory has no complete checkpoint, or if all of its data is marked as invalid
     */
    public static DiskData scan(Path directory, List<Path> leaderLogFiles, Lineage lineage) throws IOException {
        Optional<QuarantineMarker> marker = QuarantineMarker.read(directory);
        if (marker.isEmpty()) {
            return scanAll(directory, leaderLogFiles, lineage, true);
        }
        if (marker.get().fromVersion() == 0) {
            throw new IOException("none of the replica's data is part of the committed history: "
                    + marker.get().reason());
        }
        DiskData untruncated = scanAll(directory, leaderLogFiles, lineage, true);
        untruncated.close();
        return untruncated.truncatedAt(marker.get().fromVersion(), lineage);
    }

    /** Returns the core's view of this data. */
    public LocalData.Files toLocalData() {
        return new LocalData.Files(lineage, cutoffVersion, metadataId);
    }

    private static DiskData scanAll(Path directory, List<Path> leaderLogFiles, Lineage lineage, boolean trustUnsynced)
            throws IOException {
        ReplicaContents contents = ReplicaContents.scan(directory, leaderLogFiles, trustUnsynced);
        contents.damage()
                .ifPresent(damage -> LOG.log(
                        Level.WARNING,
                        "the changelog of replica {0} is damaged, so only the entries before version {1} are used: {2}",
                        directory,
                        Long.toString(contents.nextVersion()),
                        damage));
        return new DiskData(
                directory,
                leaderLogFiles,
                lineage,
                OptionalLong.empty(),
                contents.source().checkpoint().metadataId(),
                contents.nextVersion(),
                openLogs(contents.source(), leaderLogFiles),
                Optional.of(contents));
    }

    /**
     * Opens the files of the leader log, and those changelogs of mfsmaster that have entries after the checkpoint.
     * mfsmaster keeps many older changelogs, which are not needed.
     */
    private static List<ChangelogFile> openLogs(ReplicaDirSource source, List<Path> leaderLogFiles) throws IOException {
        List<ChangelogFile> logs = new ArrayList<>();
        for (Path file : source.changelogs()) {
            if (leaderLogFiles.contains(file)
                    || !ChangelogSearch.endsBefore(file, source.checkpoint().version())) {
                ChangelogFile.openIntactPrefix(file).ifPresent(logs::add);
            }
        }
        return logs;
    }

    /** Returns the data that a stopped standby leaves on disk. */
    public static DiskData of(Standby standby) {
        return new DiskData(
                standby.replica().directory(),
                List.of(),
                standby.lineage(),
                OptionalLong.empty(),
                standby.replica().metadataId(),
                standby.nextVersion(),
                List.of(standby.changelog()),
                Optional.empty());
    }

    /** Returns the data of a replica that has just been assembled. */
    public static DiskData of(ReplicaDir replica, Lineage lineage) throws IOException {
        return new DiskData(
                replica.directory(),
                List.of(),
                lineage,
                OptionalLong.empty(),
                replica.metadataId(),
                replica.nextVersion(),
                List.of(ChangelogFile.open(replica.changelog(), replica.checkpointVersion())),
                Optional.empty());
    }

    /** Returns the data that a stopped leader leaves on disk. */
    public static DiskData of(ActiveMaster serving) {
        return new DiskData(
                serving.directory(),
                serving.leaderLogFiles(),
                serving.lineage(),
                OptionalLong.empty(),
                serving.metadataId(),
                serving.position().version(),
                serving.changelogs(),
                Optional.empty());
    }

    /** Returns a view of this data that excludes the entries from {@code version} on. */
    public DiskData truncatedAt(long version, Lineage truncatedLineage) {
        return new DiskData(
                directory,
                leaderLogFiles,
                truncatedLineage,
                OptionalLong.of(version),
                metadataId,
                Math.min(nextVersion, version),
                List.of(),
                scanned);
    }

    /**
     * Scans the files again, because a replica could not be built from them.
     *
     * <p>After a power failure, the newest checkpoint may have holes. If the changelogs do not lead from the last
     * fsynced checkpoint to the newest one, successive scans alternate between these two checkpoints.
     */
    public DiskData rescan() throws IOException {
        DiskData found = scanAll(
                directory,
                leaderLogFiles,
                lineage,
                scanned.filter(ReplicaContents::needsUnsyncedCheckpoint).isEmpty());
        if (cutoffVersion.isEmpty()) {
            return found;
        }
        found.close();
        return found.truncatedAt(cutoffVersion.getAsLong(), lineage);
    }

    /** Returns the files from which to build a replica. */
    public ReplicaDirSource source() throws IOException {
        if (scanned.isPresent()) {
            return scanned.get().source();
        }
        ReplicaDirSource all = ReplicaDirSource.scan(directory);
        return new ReplicaDirSource(all.checkpoint(), changelogs(), all.ignored());
    }

    /**
     * Returns the changelog files of this data. A {@link ReceivedLog} may have added a file to the directory since.
     * That file is left out, because its entries belong to a later epoch.
     */
    public List<Path> changelogs() throws IOException {
        return scanned.isPresent()
                ? scanned.get().source().changelogs()
                : Stream.concat(InstallationFiles.changelogs(directory).stream(), leaderLogFiles.stream())
                        .toList();
    }

    /**
     * Returns the first version to exclude when a replica is built from these files, or empty to use all entries.
     *
     * @param uncommitted the first version that is not part of the cluster's history, if there is one
     */
    public OptionalLong buildLimit(OptionalLong uncommitted) {
        return scanned.isPresent()
                ? OptionalLong.of(Math.min(nextVersion, uncommitted.orElse(nextVersion)))
                : uncommitted;
    }

    Position position() {
        return new Position(lineage.epoch(), nextVersion);
    }

    /** Closes the changelog files. Other nodes can no longer fetch their entries. */
    public void close() throws IOException {
        for (ChangelogFile each : readableLogs) {
            each.close();
        }
    }
}

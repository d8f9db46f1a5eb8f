package org.mfsha.agent.replication;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.serving.ActiveMaster;
import org.mfsha.agent.storage.QuarantineMarker;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.LocalData;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.files.ReplicaDirSource;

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
 */
record DiskData(
        Path directory,
        List<Path> leaderLogFiles,
        Lineage lineage,
        OptionalLong cutoffVersion,
        long metadataId,
        long nextVersion,
        List<ChangelogFile> readableLogs) {
    private static final Logger LOG = System.getLogger(DiskData.class.getName());

    DiskData {
        leaderLogFiles = List.copyOf(leaderLogFiles);
        readableLogs = List.copyOf(readableLogs);
    }

    /**
     * Scans a replica directory. Excludes the entries that its {@link QuarantineMarker} marks as not part of the committed
     * history.
     *
     * @throws IOException if the directory has no complete checkpoint, or if all of its data is marked as invalid
     */
    static DiskData scan(Path directory, List<Path> leaderLogFiles, Lineage lineage) throws IOException {
        Optional<QuarantineMarker> marker = QuarantineMarker.read(directory);
        if (marker.isEmpty()) {
            return scanAll(directory, leaderLogFiles, lineage);
        }
        if (marker.get().fromVersion() == 0) {
            throw new IOException("none of the replica's data is part of the committed history: "
                    + marker.get().reason());
        }
        DiskData untruncated = scanAll(directory, leaderLogFiles, lineage);
        untruncated.close();
        return untruncated.truncatedAt(marker.get().fromVersion(), lineage);
    }

    /** Returns the core's view of this data. */
    LocalData.Files toLocalData() {
        return new LocalData.Files(lineage, cutoffVersion, metadataId);
    }

    private static DiskData scanAll(Path directory, List<Path> leaderLogFiles, Lineage lineage) throws IOException {
        ReplicaDirSource source = ReplicaDirSource.scan(directory);
        List<ChangelogFile> readableLogs = new ArrayList<>();
        long next = source.checkpoint().version();
        List<Path> files = new ArrayList<>();
        Path changelog = directory.resolve(ReplicaDir.CHANGELOG_NAME);
        if (Files.exists(changelog)) {
            files.add(changelog);
        }
        files.addAll(leaderLogFiles);
        for (Path file : files) {
            try {
                ChangelogFile opened = ChangelogFile.open(file, next);
                readableLogs.add(opened);
                next = Math.max(next, opened.nextVersion());
            } catch (IOException e) {
                // Building a replica reads the file separately and more carefully. The entries only cannot be served to
                // other nodes.
                LOG.log(
                        Level.WARNING,
                        "could not open changelog {0}, so other nodes cannot fetch its entries: {1}",
                        file,
                        e.getMessage());
            }
        }
        return new DiskData(
                directory,
                leaderLogFiles,
                lineage,
                OptionalLong.empty(),
                source.checkpoint().metadataId(),
                next,
                readableLogs);
    }

    /** Returns the data that a stopped standby leaves on disk. */
    static DiskData of(Standby standby) {
        return new DiskData(
                standby.replica().directory(),
                List.of(),
                standby.lineage(),
                OptionalLong.empty(),
                standby.replica().metadataId(),
                standby.nextVersion(),
                List.of(standby.changelog()));
    }

    /** Returns the data that a stopped leader leaves on disk. */
    static DiskData of(ActiveMaster serving) {
        return new DiskData(
                serving.directory(),
                serving.leaderLogFiles(),
                serving.lineage(),
                OptionalLong.empty(),
                serving.metadataId(),
                serving.position().version(),
                serving.changelogs());
    }

    /** Returns a view of this data that excludes the entries from {@code version} on. */
    DiskData truncatedAt(long version, Lineage truncatedLineage) {
        return new DiskData(
                directory,
                leaderLogFiles,
                truncatedLineage,
                OptionalLong.of(version),
                metadataId,
                Math.min(nextVersion, version),
                List.of());
    }

    Position position() {
        return new Position(lineage.epoch(), nextVersion);
    }

    /** Closes the changelog files. Other nodes can no longer fetch their entries. */
    void close() throws IOException {
        for (ChangelogFile each : readableLogs) {
            each.close();
        }
    }
}

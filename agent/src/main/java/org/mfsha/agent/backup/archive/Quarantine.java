package org.mfsha.agent.backup.archive;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.Directories;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.ReplicaDirScanner;
import org.mfsha.node.archive.Retention;
import org.mfsha.node.archive.Segment;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.Ownership;
import org.mfsha.node.storage.QuarantineMarker;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.workers.Failures;

/**
 * Processes quarantined directories in the archive, named {@code NAME-TIME-LABEL}, and the leader logs of earlier
 * epochs. Data that belongs to the committed history is archived, and the directory is then deleted. Any other data is
 * retained for diagnosis: each file is compressed in place, and finally {@code mfsha.retained} is written with the
 * reason. Not thread-safe.
 */
final class Quarantine {
    private static final Logger LOG = System.getLogger(Quarantine.class.getName());
    private static final String RETAINED_MARKER = "mfsha.retained";
    private static final String LOST_CHANGES_PREFIX = "lost-changes ";

    private final ReplicaDirStore store;
    private final Archive archive;

    Quarantine(ReplicaDirStore store, Archive archive) {
        this.store = store;
        this.archive = archive;
    }

    /**
     * Processes all new quarantined directories and orphaned leader logs.
     *
     * @param metadataId the cluster's metadata id
     * @param inUse the changelog files that are still in use
     */
    void sweep(long metadataId, List<Path> inUse) throws IOException {
        // Archiving takes minutes, so this node may have become leader, or started a new leader log segment, since the
        // caller determined which files are in use. The order of the listings makes this safe: a takeover writes its
        // epoch to the replica before it creates a leader log, and a replica only moves from the directory that is
        // listed first to the one that is listed last.
        List<Path> orphans = new ArrayList<>(Archive.list(store.leaderLogDirectory()));
        orphans.removeAll(inUse);
        List<Path> replicaDirs = store.replicaDirsExcept(List.of());
        List<Path> unprocessed = unprocessed();
        for (Path replicaDir :
                Stream.concat(replicaDirs.stream(), unprocessed.stream()).toList()) {
            orphans.removeAll(leaderLogsOf(replicaDir));
        }
        for (Path leaderLog : orphans) {
            if (Files.size(leaderLog) == 0) {
                Files.delete(leaderLog); // Left by an aborted takeover.
            } else {
                quarantine(leaderLog, "orphan", "the replica that this leader log belongs to no longer exists");
            }
        }
        for (Path quarantined : unprocessed) {
            for (Path leaderLog : leaderLogsOf(quarantined)) {
                if (!inUse.contains(leaderLog)) {
                    Files.move(leaderLog, quarantined.resolve(leaderLog.getFileName()));
                }
            }
            sweep(quarantined, metadataId);
        }
    }

    /**
     * Returns the quarantined directories that have not been processed yet, after making them writable only by root.
     */
    private List<Path> unprocessed() throws IOException {
        List<Path> unprocessed = new ArrayList<>();
        for (Path quarantined : Archive.list(archive.root())) {
            if (quarantined.getFileName().toString().matches(Archive.QUARANTINED_NAME)
                    && Files.isDirectory(quarantined, LinkOption.NOFOLLOW_LINKS)
                    && !isRetained(quarantined)) {
                try {
                    Ownership.chownToRoot(quarantined);
                } finally {
                    FileTrees.delete(quarantined.resolve(RETAINED_MARKER)); // It would be trusted from now on.
                }
                unprocessed.add(quarantined);
            }
        }
        return unprocessed;
    }

    /** Ignores a marker in a directory that still belongs to mfsmaster's user, who could have created it. */
    private boolean isRetained(Path quarantined) throws IOException {
        return Files.isRegularFile(quarantined.resolve(RETAINED_MARKER), LinkOption.NOFOLLOW_LINKS)
                && Files.getOwner(quarantined).equals(Files.getOwner(archive.root()));
    }

    /** Returns the leader log files of a replica, that is, the logs written while this node served from it. */
    private List<Path> leaderLogsOf(Path replicaDir) {
        try {
            return store.leaderLogs(store.lineage(replicaDir));
        } catch (IOException _) {
            return List.of(); // A missing lineage is reported when the rest of the directory is processed.
        }
    }

    private void sweep(Path quarantined, long metadataId) throws IOException {
        String name = quarantined.getFileName().toString();
        boolean untrusted = name.endsWith(ReplicaDirStore.DIFFERS) || name.endsWith(ReplicaDirStore.DIVERGED);
        Optional<QuarantineMarker> marker = untrusted
                ? Optional.of(new QuarantineMarker(0, "the replica did not match the leader's metadata"))
                : QuarantineMarker.read(quarantined);
        if (name.endsWith(ReplicaDirStore.DIFFERS)) {
            for (Segment segment :
                    archive.read().archived()) { // Also quarantine the segments archived from this replica.
                if (segment.replicaName().equals(name.split("-", 2)[0])) {
                    Files.move(
                            segment.file(), quarantined.resolve(segment.file().getFileName()));
                }
            }
        }
        long end = marker.map(QuarantineMarker::fromVersion).orElse(Long.MAX_VALUE);
        Optional<String> notArchived = end == 0 ? Optional.empty() : archiveReplica(quarantined, end, metadataId);
        Optional<String> reason = marker.map(QuarantineMarker::reason).or(() -> notArchived);
        if (reason.isPresent()) {
            retain(quarantined, reason.get(), marker.isEmpty());
        } else {
            archive.runIfNoReaders(() -> {
                archive.remove(quarantined);
                LOG.log(Level.INFO, "archived and removed quarantined directory {0}", quarantined);
            });
        }
    }

    /** Archives the committed part of a replica. Returns the reason if it could not be archived completely. */
    private Optional<String> archiveReplica(Path quarantined, long end, long metadataId) throws IOException {
        for (Path file : files(quarantined)) {
            if (isLargerThanFileSystem(file)) {
                return Optional.of("a file is larger than its file system: " + file.getFileName());
            }
        }
        try {
            Timeline replica = ReplicaDirScanner.scan(quarantined, List.of(), end);
            if (replica.branch().metadataId() != metadataId) {
                return Optional.of("the metadata belongs to another cluster");
            }
            return archive.importReplica(replica)
                    ? Optional.empty()
                    : Optional.of("the changelog has a gap between the checkpoint and the last entry");
        } catch (MetadataException | Segment.CorruptSegmentException e) {
            return Optional.of(Failures.message(e));
        }
    }

    /** Moves a file into a new quarantine directory and retains it for diagnosis. */
    void quarantine(Path file, String label, String reason) throws IOException {
        Path empty = Files.createDirectories(store.runDirectory().resolve(file.getFileName()));
        Path quarantined = store.archive(empty, label);
        Files.move(file, quarantined.resolve(file.getFileName()));
        retain(quarantined, reason, false);
    }

    /**
     * Compresses every file of a directory in place and marks the directory as retained. After a crash, each file
     * exists in its original or its compressed form.
     *
     * @param mayHoldLostChanges whether the directory may contain the only copy of lost changelog entries
     */
    private void retain(Path quarantined, String reason, boolean mayHoldLostChanges) throws IOException {
        LOG.log(
                Level.INFO,
                "compressing quarantined directory {0} and retaining it for diagnosis: {1}",
                quarantined,
                reason);
        for (Path file : files(quarantined)) {
            if (!file.toString().endsWith(".zst")
                    && !file.getFileName().toString().startsWith("mfsha.")
                    && !isLargerThanFileSystem(file)) {
                archive.compress(file);
            }
        }
        DurableFile.write(
                quarantined.resolve(RETAINED_MARKER),
                List.of("why " + reason.replace('\n', ' '), LOST_CHANGES_PREFIX + mayHoldLostChanges));
    }

    /** Returns a retention item for each retained quarantine directory. */
    List<Retention.Item> retainedItems() throws IOException {
        List<Retention.Item> items = new ArrayList<>();
        for (Path quarantined : Archive.list(archive.root())) {
            Path marker = quarantined.resolve(RETAINED_MARKER);
            if (isRetained(quarantined)) {
                long bytes = 0;
                for (Path file : files(quarantined)) {
                    bytes += isLargerThanFileSystem(file) ? 0 : Files.size(file);
                }
                boolean lost = Files.readString(marker).contains(LOST_CHANGES_PREFIX + true);
                items.add(new Retention.Item(quarantined, bytes, Archive.modified(marker), lost, Optional.empty()));
            }
        }
        return items;
    }

    /**
     * Returns whether a file is larger than its file system and therefore mostly sparse. Any user with write access can
     * create such a file instantly, and reading it would take hours.
     */
    private static boolean isLargerThanFileSystem(Path file) throws IOException {
        return Files.size(file) > Files.getFileStore(file).getTotalSpace();
    }

    /**
     * Returns the regular files below a directory, but at most {@link Directories#MAX_ENTRIES}. A replica never has
     * that many, but mfsmaster's user can create any number.
     */
    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> tree = Files.walk(directory)) {
            return tree.filter(file -> Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS))
                    .limit(Directories.MAX_ENTRIES)
                    .toList();
        }
    }
}

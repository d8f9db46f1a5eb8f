package org.mfsha.node.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogReader;
import org.mfsha.moosefs.files.ChangelogSearch;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.node.storage.ReplicaDirStore;

/**
 * Builds a {@link Timeline} from the unarchived files of a replica: its newest checkpoint and its changelogs, which may
 * start before that checkpoint.
 */
public final class ReplicaDirScanner {
    private ReplicaDirScanner() {}

    /** A changelog file and its version range, not yet split by epoch. */
    public record ChangelogRange(Path file, long first, long next) {}

    /**
     * Builds the timeline of a replica from a checkpoint and changelogs.
     *
     * @param lineage the lineage of the replica's entries; must not be empty
     * @param end the first version to exclude
     */
    public static Timeline toTimeline(
            String replicaName, Lineage lineage, MetadataFile checkpoint, List<ChangelogRange> logs, long end)
            throws IOException {
        var branch = new Branch(checkpoint.metadataId(), lineage);
        long version = checkpoint.version();
        long epoch = branch.epochOf(version - 1);
        long saved = Archive.modified(checkpoint.path());
        List<Segment> segments = new ArrayList<>();
        segments.add(new Segment(
                checkpoint.metadataId(), epoch, version, version, saved, saved, replicaName, checkpoint.path()));
        for (ChangelogRange log : logs) {
            long written = Archive.modified(log.file());
            long next;
            for (long first = log.first(); first < Math.min(end, log.next()); first = next) {
                epoch = branch.epochOf(first);
                next = Math.min(branch.endOf(epoch), Math.min(end, log.next()));
                segments.add(
                        new Segment(checkpoint.metadataId(), epoch, first, next, 0, written, replicaName, log.file()));
            }
        }
        return new Timeline(branch, segments);
    }

    /**
     * Finds the changelog that contains a version. A serving mfsmaster renames its changelogs at each save
     * (changelog.c, 3.0.117).
     *
     * @param version the first version that is needed from the changelog
     * @return empty if mfsmaster has deleted the changelog
     */
    public static Optional<Path> findChangelog(long version, Path directory) throws IOException {
        Optional<Path> found = Optional.empty();
        long newest = 0;
        for (Path file : Archive.list(directory)) {
            if (file.getFileName().toString().matches("changelog\\.[0-9]+\\.mfs")) {
                long first = Files.exists(file) ? firstVersion(file).orElse(Long.MAX_VALUE) : Long.MAX_VALUE;
                if (first <= version && first > newest) {
                    newest = first;
                    found = Optional.of(file);
                }
            }
        }
        return found;
    }

    /** Returns the ranges of consecutive intact entries in the changelogs that continue the checkpoint. */
    static List<ChangelogRange> intactRanges(ReplicaDirSource source) throws IOException {
        List<ChangelogRange> ranges = new ArrayList<>();
        for (Path file : source.changelogs()) {
            if (!ChangelogSearch.endsBefore(file, source.checkpoint().version())) {
                try (ChangelogReader reader = ChangelogReader.openWithGaps(file)) {
                    for (var entry = reader.next(); entry.isPresent(); ) {
                        long first = entry.get().version();
                        long next = first;
                        for (; entry.isPresent() && entry.get().version() == next; entry = reader.next()) {
                            next++;
                        }
                        ranges.add(new ChangelogRange(file, first, next));
                    }
                }
            }
        }
        return ranges;
    }

    private static Optional<Long> firstVersion(Path changelog) throws IOException {
        try (ChangelogReader reader = ChangelogReader.open(changelog)) {
            return reader.next().map(ChangelogEntry::version);
        }
    }

    /**
     * Scans a replica directory that no process of this agent is writing to. The files may still grow during the scan.
     *
     * @param leaderLogs leader log files of the replica that are stored outside the directory
     * @param end the first version to exclude
     * @throws MetadataException if no timeline can be built from the directory; the message gives the reason
     */
    public static Timeline scan(Path directory, List<Path> leaderLogs, long end) throws IOException {
        Lineage lineage;
        try {
            lineage = ReplicaDirStore.readLineage(directory);
        } catch (IOException e) {
            throw new MetadataException("the replica is incomplete: " + e.getMessage());
        }
        if (lineage.records().isEmpty()) {
            throw new MetadataException(
                    directory + ": the replica has an empty lineage, so no leader of this cluster has used it");
        }
        List<MetadataFile> checkpoints = new ArrayList<>();
        List<Path> changelogs = new ArrayList<>(leaderLogs);
        for (Path file : Archive.list(directory)) {
            String name = file.getFileName().toString();
            // Any user with write access to the directory could have planted a link or a special file.
            boolean regular = Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS);
            if (regular && name.startsWith("metadata.mfs")) {
                try {
                    checkpoints.add(MetadataFile.open(file));
                } catch (MetadataException _) {
                    // The file is still being written, or is the eight-byte placeholder of a new installation. Use
                    // another checkpoint.
                }
            } else if (regular && name.matches("(changelog[_a-z]*|epoch)[-.][0-9.]+mfs")) {
                changelogs.add(file);
            }
        }
        List<ChangelogRange> logs = new ArrayList<>();
        for (Path file : changelogs) {
            Optional<Long> first = firstVersion(file);
            OptionalLong last = ChangelogSearch.lastVersion(file);
            if (first.isPresent() && last.isPresent()) {
                logs.add(new ChangelogRange(file, first.get(), last.getAsLong() + 1));
            }
        }
        MetadataFile newest = checkpoints.stream()
                .filter(checkpoint ->
                        checkpoint.version() <= end) // A checkpoint saved after a failed takeover is not committed.
                .max(Comparator.comparingLong(MetadataFile::version))
                .orElseThrow(() -> new MetadataException(directory + ": no complete metadata file found"));
        return toTimeline(directory.getFileName().toString().split("-", 2)[0], lineage, newest, logs, end);
    }
}

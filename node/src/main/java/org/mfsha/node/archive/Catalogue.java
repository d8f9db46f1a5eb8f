package org.mfsha.node.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.node.storage.DataFormat;
import org.mfsha.node.storage.LeaderLogFiles;
import org.mfsha.node.storage.QuarantineMarker;
import org.mfsha.node.storage.ReplicaContents;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.progress.FileReadTracker;

/**
 * Lists all segments that are available for a restore, across all branches.
 *
 * @param root the root directory of the archive
 * @param segments the archived segments, followed by those not yet archived
 * @param branches the known branches, each with the most recent part of its lineage
 * @param problems a message for each file or directory that could not be used
 * @param unknown the entries of the archive whose names this release does not understand; they are never changed
 */
public record Catalogue(
        Path root, List<Segment> segments, List<Branch> branches, List<String> problems, List<Path> unknown) {
    private static final String RETIRED_REPLICA_NAME = ".+-[0-9]{8}-[0-9]{6}-(replaced|unused)";

    public Catalogue {
        segments = List.copyOf(segments);
        branches = List.copyOf(branches);
        problems = List.copyOf(problems);
        unknown = List.copyOf(unknown);
    }

    /** Returns the problems, and a message for each unknown entry. */
    public List<String> notes() {
        return Stream.concat(
                        problems.stream(),
                        unknown.stream()
                                .map(entry -> entry + ": this name is unknown, so the file is not used; give it its"
                                        + " original name, or move it out of the archive"))
                .toList();
    }

    /**
     * Lists a node's archive and its replicas that are in use or not yet archived. Read-only; works whether or not the
     * agent is running.
     */
    public static Catalogue ofNode(Path dataPath) throws IOException {
        return ofNode(dataPath, false);
    }

    /**
     * Lists a node's checkpoints and changelogs. Unlike {@link #ofNode}, it reads the changelogs of the replicas in
     * use, and lists only their longest consistent history. Damage that shortens it is listed as a problem.
     */
    public static Catalogue ofPossiblyDamagedNode(Path dataPath) throws IOException {
        return ofNode(dataPath, true);
    }

    private static Catalogue ofNode(Path dataPath, boolean readsEntries) throws IOException {
        DataFormat.requireReadable(dataPath);
        Catalogue archive = new Archive(dataPath.resolve("archive")).read();
        List<Segment> segments = new ArrayList<>(archive.segments());
        List<Branch> branches = new ArrayList<>(archive.branches());
        List<String> problems = new ArrayList<>(archive.problems());
        List<Path> replicaDirs = new ArrayList<>(Archive.list(dataPath.resolve("replicas")));
        Archive.list(archive.root()).stream()
                .filter(directory -> directory.getFileName().toString().matches(RETIRED_REPLICA_NAME))
                .forEach(replicaDirs::add);
        replicaDirs.removeIf(replicaDir -> !ReplicaDirStore.isComplete(replicaDir));
        for (Path replicaDir : replicaDirs) {
            try {
                long end = QuarantineMarker.read(replicaDir)
                        .map(QuarantineMarker::fromVersion)
                        .orElse(Long.MAX_VALUE);
                if (end > 0 && !isRetiredBeforeAdoption(replicaDir, archive.root())) {
                    List<Path> leaderLogs = LeaderLogFiles.of(dataPath, ReplicaDirStore.readLineage(replicaDir));
                    Timeline found = readsEntries && !replicaDir.startsWith(archive.root())
                            ? readIntact(replicaDir, leaderLogs, end, problems)
                            : ReplicaDirScanner.scan(replicaDir, leaderLogs, end);
                    segments.addAll(found.segments());
                    branches.add(found.branch());
                }
            } catch (IOException e) {
                problems.add(e.getMessage() + "; ignoring replica " + replicaDir);
            }
        }
        return new Catalogue(archive.root(), segments, branches, problems, archive.unknown());
    }

    /** Each restart of the agent or of the unmanaged mfsmaster leaves such a replica, which is no sign of damage. */
    private static boolean isRetiredBeforeAdoption(Path replicaDir, Path archiveRoot) throws IOException {
        return replicaDir.startsWith(archiveRoot)
                && ReplicaDirStore.readLineage(replicaDir).records().isEmpty();
    }

    private static Timeline readIntact(Path replicaDir, List<Path> leaderLogs, long end, List<String> problems)
            throws IOException {
        Lineage lineage = ReplicaDirStore.readLineage(replicaDir);
        ReplicaContents contents = ReplicaContents.scan(replicaDir, leaderLogs, true);
        if (lineage.records().isEmpty() || contents.source().checkpoint().version() > end) {
            // The intact part cannot be used here. The ordinary scan uses an older checkpoint, or fails.
            return ReplicaDirScanner.scan(replicaDir, leaderLogs, end);
        }
        contents.damage().ifPresent(problems::add);
        return ReplicaDirScanner.toTimeline(
                replicaDir.getFileName().toString(),
                lineage,
                contents.source().checkpoint(),
                ReplicaDirScanner.intactRanges(contents.source()),
                Math.min(end, contents.nextVersion()));
    }

    /**
     * Lists a copy of an archive.
     *
     * @throws IOException if the directory is not an archive
     */
    public static Catalogue ofCopy(Path directory) throws IOException {
        DataFormat.requireReadable(directory);
        Path nested = directory.resolve("archive"); // The operator may have copied the whole DATA_PATH.
        Catalogue copy = new Archive(Files.isDirectory(nested) ? nested : directory).read();
        if (copy.segments().isEmpty() && copy.problems().isEmpty()) {
            throw new IOException(directory + ": not an archive; specify a backup, or a copy of DATA_PATH/archive");
        }
        return copy;
    }

    /** Returns the segments that are in the archive. */
    public List<Segment> archived() {
        return segments.stream().filter(Segment::isArchived).toList();
    }

    /** Returns the total size of the archived segments. */
    public long archivedBytes() {
        return archived().stream()
                .map(Segment::file)
                .mapToLong(FileReadTracker::size)
                .sum();
    }

    /** Returns the size of the largest checkpoint that is not compressed; 0 if there is none. */
    long checkpointBytes() {
        return segments.stream()
                .filter(segment -> segment.isCheckpoint() && !segment.isArchived())
                .mapToLong(segment -> FileReadTracker.size(segment.file()))
                .max()
                .orElse(0);
    }

    /** Returns the number of replicas that are not yet fully archived. */
    public long unarchivedReplicas() {
        return segments.stream()
                .filter(segment -> segment.isCheckpoint() && !segment.isArchived())
                .count();
    }

    /** Returns the timeline of a branch, with its lineage extended as far back as the known branches allow. */
    public Timeline timelineOf(Branch tip) {
        List<EpochRecord> records = tip.lineage().records();
        return branches.stream()
                .filter(each -> each.metadataId() == tip.metadataId())
                .map(each -> each.lineage().upTo(records.getFirst().epoch()).records())
                .filter(older -> older.size() > 1)
                .max(Comparator.comparingInt(List::size))
                .map(older -> Stream.concat(older.stream(), records.stream().skip(1)))
                .map(all -> timelineOf(new Branch(tip.metadataId(), new Lineage(all.toList()))))
                .orElseGet(() -> new Timeline(tip, segments));
    }

    /**
     * Returns the timeline that ends with the given epoch, including all entries that the epoch's leader wrote. If the
     * catalogue contains metadata of several installations, the most recently modified one is used.
     *
     * @param epoch the last epoch, or empty for the newest
     * @throws IOException if there is no such timeline
     */
    public Timeline timelineEndingAt(Optional<Long> epoch) throws IOException {
        Optional<Long> installation =
                segments.stream().max(Comparator.comparingLong(Segment::latest)).map(Segment::metadataId);
        return branches.stream()
                .filter(each -> installation.equals(Optional.of(each.metadataId())))
                .filter(each -> epoch.isEmpty() || each.lineage().contains(epoch.get()))
                .max(Comparator.comparingLong(Branch::epoch))
                .map(each ->
                        timelineOf(new Branch(each.metadataId(), each.lineage().upTo(epoch.orElse(each.epoch())))))
                .orElseThrow(() ->
                        new IOException(epoch.map(requested -> "the archive contains no data for epoch " + requested)
                                .orElse("no restorable data found in " + root
                                        + "; check that a candidate's agent has run with this DATA_PATH")));
    }

    /** Returns the epochs that contain entries that are not part of the given branch, oldest first. */
    public List<Long> divergedEpochs(Branch branch) {
        return segments.stream()
                .filter(segment ->
                        segment.metadataId() == branch.metadataId() && branch.endIn(segment) < segment.next())
                .filter(segment -> !segment.isCheckpoint())
                .map(Segment::epoch)
                .distinct()
                .sorted()
                .toList();
    }
}

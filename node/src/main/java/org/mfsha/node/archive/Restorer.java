package org.mfsha.node.archive;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.takeover.ids.IssuedIds;
import org.mfsha.moosefs.takeover.replay.CheckpointRepair;
import org.mfsha.moosefs.takeover.replay.PlaceholderRemoval;
import org.mfsha.moosefs.takeover.replay.ReplayFilter;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.installation.OfflineRestore;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.Ownership;
import org.mfsha.node.storage.ProtectedPaths;
import org.mfsha.node.storage.progress.FileReadTracker;
import org.mfsha.node.storage.progress.Progress;

/**
 * Restores a given version of the metadata into an empty directory, using an unmodified mfsmaster. A corrupt segment is
 * reported, and other segments are used in its place if possible. The result reserves the identifiers that were issued
 * after that version; see {@link IssuedIds}. It lists no placeholder chunkservers. Not thread-safe.
 */
public final class Restorer {
    /** The warning for the operator if {@link PlaceholderRemoval} cannot read a checkpoint. */
    public static final String PLACEHOLDERS_REMAIN = "WARNING: MooseFS is newer than mfsha, which cannot remove its"
            + " placeholder chunkservers from this metadata. If a plain mfsmaster lists chunkservers with port 0,"
            + " remove them with MooseFS's web interface.";

    private static final Duration TIMEOUT = Duration.ofDays(2);

    private final MasterFiles master;
    private final Consumer<String> output;
    private final Progress progress;
    private Set<Long> skipped = Set.of();

    /**
     * @param master the mfsmaster binary and configuration to restore with
     * @param output receives status messages for the operator
     * @param progress receives progress updates
     */
    public Restorer(MasterFiles master, Consumer<String> output, Progress progress) {
        this.master = master;
        this.output = output;
        this.progress = progress;
    }

    /** Sets the versions of the changelog entries to skip, and returns this object. */
    public Restorer skipping(Set<Long> versions) {
        skipped = Set.copyOf(versions);
        return this;
    }

    /** Selects the version to restore. */
    public interface RestoreTarget {
        /** Returns the version to restore from the given timeline. */
        long resolve(Timeline timeline) throws IOException;
    }

    /**
     * Restores the selected version.
     *
     * @param destination the output directory, which must be empty or absent, and which no other user may be able to
     *     modify; on success it contains only {@code metadata.mfs}
     * @throws IOException if the version cannot be restored from the timeline, or if mfsmaster fails. Only in the
     *     latter case is anything left: mfsmaster's input files and its log.
     */
    public MetadataFile restore(Timeline timeline, RestoreTarget restoreTarget, Path destination)
            throws IOException, InterruptedException {
        requireEmpty(destination); // This comes first, because an earlier result belongs to mfsmaster's user.
        List<Path> created = ProtectedPaths.missingDirectories(destination);
        ProtectedPaths.createDirectories(destination);
        try {
            return restoreInto(timeline, restoreTarget, destination);
        } catch (IOException e) {
            for (Path directory : created.reversed()) {
                if (Archive.list(directory).isEmpty()) {
                    Files.delete(directory);
                }
            }
            throw e;
        }
    }

    /**
     * Like {@link #restore}, for a working directory under DATA_PATH, whose permissions the agent controls. Deletes the
     * files of an earlier attempt.
     */
    public MetadataFile restoreInDataPath(Timeline timeline, RestoreTarget restoreTarget, Path destination)
            throws IOException, InterruptedException {
        FileTrees.delete(destination);
        return restoreInto(timeline, restoreTarget, TrialRestore.createEnterable(destination));
    }

    private static void requireEmpty(Path destination) throws IOException {
        List<Path> existing = Archive.list(destination);
        if (!existing.isEmpty()) {
            throw new IOException(destination + " is not empty (it contains "
                    + existing.getFirst().getFileName()
                    + "), and mfsmaster could mistake existing files for metadata; specify a new directory");
        }
    }

    private MetadataFile restoreInto(Timeline timeline, RestoreTarget restoreTarget, Path destination)
            throws IOException, InterruptedException {
        Path workDir = destination.toAbsolutePath().resolve("mfsha-restore");
        List<Segment> usable = new ArrayList<>(timeline.segments());
        while (true) {
            try {
                var remaining = new Timeline(timeline.branch(), usable);
                return build(remaining, restoreTarget.resolve(remaining), workDir);
            } catch (Segment.CorruptSegmentException e) {
                output.accept("CORRUPT: " + e.getMessage() + "; retrying without this file");
                if (!usable.remove(e.segment())) {
                    throw e; // The segment is not in the list, so a retry would fail in the same way.
                }
            } finally {
                progress.stop();
            }
        }
    }

    private MasterConfigFile configuration() throws IOException {
        return Files.exists(master.cfg()) ? MasterConfigFile.read(master.cfg()) : MasterConfigFile.parse("");
    }

    private MetadataFile build(Timeline timeline, long version, Path workDir) throws IOException, InterruptedException {
        Segment checkpoint =
                timeline.checkpointFor(version).orElseThrow(() -> timeline.notRestorable("version " + version));
        List<Timeline.Slice> slices = timeline.slices(checkpoint.first(), version);
        List<Path> files = new ArrayList<>(List.of(checkpoint.file()));
        slices.forEach(slice -> files.add(slice.segment().file()));
        progress.start("reading the archive", FileReadTracker.byThisProcess(files));
        output.accept("Using the checkpoint at version " + checkpoint.first() + " from " + checkpoint.file());
        output.accept(
                "Applying " + (version - checkpoint.first()) + " changelog entries from " + slices.size() + " files");
        skipped.stream()
                .filter(entry -> entry < checkpoint.first() || entry >= version)
                .sorted()
                .forEach(entry -> output.accept(
                        "WARNING: --skip-entry " + entry + " has no effect, because it is not one of these entries"));
        // The metadata contains the names of all files, and other users may be able to enter the destination.
        Files.createDirectory(
                workDir, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        IssuedIds issued;
        try {
            issued = issuedIds(timeline, workDir.resolve("newest"));
            createWorkFile(workDir.resolve(ReplicaDir.CHECKPOINT_NAME), checkpoint::copy);
            if (!slices.isEmpty()) {
                createWorkFile(workDir.resolve(ReplicaDir.CHANGELOG_NAME), out -> copy(slices, out));
            }
            CheckpointRepair.apply(workDir.resolve(ReplicaDir.CHECKPOINT_NAME));
            ReplayFilter.from(
                            MetadataFile.open(workDir.resolve(ReplicaDir.CHECKPOINT_NAME)),
                            line -> skipped.contains(line.version()))
                    .applyTo(workDir.resolve(ReplicaDir.CHANGELOG_NAME), _ -> {});
        } catch (IOException e) {
            FileTrees.delete(workDir);
            throw e;
        }
        return run(workDir, version, checkpoint.metadataId(), issued);
    }

    /** Reads the newest checkpoint, and the entries of any branch that it may not include. */
    private static IssuedIds issuedIds(Timeline timeline, Path temporary) throws IOException {
        List<Segment> segments = timeline.segments().stream()
                .filter(segment -> segment.metadataId() == timeline.branch().metadataId())
                .sorted(Comparator.comparingLong(Segment::epoch).thenComparingLong(Segment::first))
                .toList();
        Segment newest =
                segments.stream().filter(Segment::isCheckpoint).toList().getLast();
        createWorkFile(temporary, newest::copy);
        var issued = new IssuedIds();
        issued.add(MetadataFile.open(temporary));
        Files.delete(temporary);
        Map<Long, Long> readUntil = new HashMap<>(); // By epoch, because segments may overlap.
        for (Segment segment : segments) {
            // A later epoch can start below the checkpoint's version, for example after a cancelled rollback.
            long included = segment.epoch() > newest.epoch() ? 0 : newest.first();
            long unread = readUntil.getOrDefault(segment.epoch(), included);
            long from = Math.max(segment.first(), unread);
            if (from < segment.next()) {
                segment.read(from, segment.next(), entry -> {
                    issued.add(entry);
                    return true;
                });
                readUntil.put(segment.epoch(), segment.next());
            }
        }
        return issued;
    }

    private static void createWorkFile(Path file, Content content) throws IOException {
        DurableFile.createUnsynced(file, DurableFile.DEFAULT_MODE, content);
    }

    private static void copy(List<Timeline.Slice> slices, OutputStream out) throws IOException {
        for (Timeline.Slice slice : slices) {
            slice.segment().read(slice.from(), slice.until(), entry -> {
                out.write(entry.bytes());
                return true;
            });
        }
    }

    /** Runs mfsmaster, and checks that the result is complete and has exactly the requested version and metadata id. */
    private MetadataFile run(Path workDir, long version, long metadataId, IssuedIds issued)
            throws IOException, InterruptedException {
        output.accept("Restoring with " + master.program());
        MasterConfigFile configuration = configuration();
        Ownership ownership = Ownership.of(MasterUser.of(configuration));
        Path destination = requireNonNull(workDir.getParent());
        OfflineRestore.trackProgress(progress, "applying changelog entries", workDir);
        MetadataFile restored = MetadataFile.open(new OfflineRestore(
                        master.program(), configuration, ownership, destination, OfflineRestore.RestorePriority.URGENT)
                .run(workDir, TIMEOUT, () -> true));
        if (restored.version() != version || restored.metadataId() != metadataId) {
            throw new IOException(restored.path() + " has version " + restored.version() + " and metadata id "
                    + Long.toHexString(restored.metadataId()) + ", but expected version " + version
                    + " and metadata id "
                    + Long.toHexString(metadataId) + "; mfsmaster did not apply all changelog entries");
        }
        if (restored.sections().isEmpty()) {
            throw new IOException(restored.path() + " contains no metadata sections");
        }
        if (!PlaceholderRemoval.apply(restored.path())) {
            output.accept(PLACEHOLDERS_REMAIN);
        }
        ownership.apply(restored.path());
        Path file = destination.resolve("metadata.mfs");
        Path reserved = destination.resolve("reserved.tmp"); // mfsmaster's user can modify the working directory.
        if (issued.reserveIn(
                MetadataFile.open(restored.path()), reserved, Instant.now().getEpochSecond())) {
            ownership.apply(reserved);
            DurableFile.install(reserved, file);
        } else {
            output.accept("WARNING: MooseFS is newer than mfsha, which cannot reserve the identifiers that were issued"
                    + " after this version. Unmount ALL clients before you use this metadata, or they can overwrite"
                    + " other files.");
            DurableFile.install(restored.path(), file);
        }
        Files.deleteIfExists(destination.resolve("mfsmaster-restore.cfg"));
        Files.deleteIfExists(destination.resolve("mfsmaster-restore.log"));
        FileTrees.delete(workDir);
        ownership.apply(destination);
        return MetadataFile.open(file);
    }
}

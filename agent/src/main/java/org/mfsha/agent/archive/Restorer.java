package org.mfsha.agent.archive;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.mfsha.agent.config.MasterFiles;
import org.mfsha.agent.master.OfflineRestore;
import org.mfsha.agent.progress.FilesRead;
import org.mfsha.agent.progress.Progress;
import org.mfsha.agent.store.Ownership;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.Image;
import org.mfsha.moosefs.takeover.ReplayFilter;

/**
 * Builds the metadata of one version in an empty directory, with an unmodified mfsmaster. What is damaged is named, and
 * something else is taken in its place where there is something. For one thread.
 */
public final class Restorer {
    private static final Duration LIMIT = Duration.ofDays(2);

    private final MasterFiles master;
    private final Consumer<String> story;
    private final Progress progress;
    private Set<Long> skipped = Set.of();

    /**
     * @param master what to restore with
     * @param story gets a line now and then
     * @param progress is told how far it is
     */
    public Restorer(MasterFiles master, Consumer<String> story, Progress progress) {
        this.master = master;
        this.story = story;
        this.progress = progress;
    }

    /** Leaves out the changelog entries with these versions, and returns this object. */
    public Restorer skipping(Set<Long> versions) {
        skipped = Set.copyOf(versions);
        return this;
    }

    /** Which version is wanted. */
    public interface Goal {
        /** Finds it in what there is. */
        long in(Timeline timeline) throws IOException;
    }

    /**
     * Restores.
     *
     * @param into must be empty or not there; gets {@code metadata.mfs} and nothing else
     * @throws IOException when nothing leads to the goal, or mfsmaster fails; what it was given is left then
     */
    public BaseFile restore(Timeline timeline, Goal goal, Path into) throws IOException, InterruptedException {
        Path target = Files.createDirectories(into.toAbsolutePath());
        List<Path> present = Archive.list(target);
        if (!present.isEmpty()) {
            throw new IOException(into + " is not empty (" + present.getFirst().getFileName()
                    + "): mfsmaster would take what is there for metadata; name a new directory");
        }
        Path work = target.resolve("mfsha-restore");
        List<Segment> usable = new ArrayList<>(timeline.segments());
        while (true) {
            try {
                var left = new Timeline(timeline.branch(), usable);
                return build(left, goal.in(left), work);
            } catch (Segment.DamagedException e) {
                story.accept("DAMAGED: " + e.getMessage() + "; looking for another way");
                if (!usable.remove(e.segment())) {
                    throw e; // It is not used any more: somebody else's fault.
                }
            } finally {
                progress.end();
            }
        }
    }

    private BaseFile build(Timeline timeline, long version, Path work) throws IOException, InterruptedException {
        Segment base = timeline.baseFor(version).orElseThrow(() -> timeline.cannot("version " + version));
        List<Timeline.Slice> slices = timeline.slices(base.first(), version);
        List<Path> files = new ArrayList<>(List.of(base.file()));
        slices.forEach(slice -> files.add(slice.segment().file()));
        progress.begin("reading the archive", FilesRead.here(files));
        story.accept("Taking the metadata of version " + base.first() + " from " + base.file());
        story.accept("Applying " + (version - base.first()) + " changes from " + slices.size() + " files");
        Files.createDirectory(work);
        try {
            try (OutputStream out = append(work.resolve(Image.BASE_NAME))) {
                base.copy(out);
            }
            for (Timeline.Slice slice : slices) {
                try (OutputStream out = append(work.resolve(Image.CHANGELOG_NAME))) {
                    slice.segment().read(slice.from(), slice.until(), change -> {
                        out.write(change.bytes());
                        return true;
                    });
                }
            }
            ReplayFilter.from(BaseFile.open(work.resolve(Image.BASE_NAME)), line -> skipped.contains(line.version()))
                    .applyTo(work.resolve(Image.CHANGELOG_NAME), _ -> {});
        } catch (IOException e) {
            Archive.delete(work);
            throw e;
        }
        return run(work, version, base.metadataId());
    }

    private static OutputStream append(Path file) throws IOException {
        return new BufferedOutputStream(
                Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND));
    }

    /** The result must be exactly what was asked for, and whole. */
    private BaseFile run(Path work, long version, long metadataId) throws IOException, InterruptedException {
        story.accept("Restoring with " + master.program());
        MasterConfigFile configuration =
                Files.exists(master.cfg()) ? MasterConfigFile.read(master.cfg()) : MasterConfigFile.parse("");
        Ownership ownership = Ownership.of(MasterUser.of(configuration));
        Path into = work.getParent();
        OfflineRestore.tell(progress, "applying the changes", work);
        BaseFile restored = BaseFile.open(
                new OfflineRestore(master.program(), configuration, ownership, into, OfflineRestore.Pace.URGENT)
                        .run(work, LIMIT, () -> true));
        if (restored.version() != version || restored.metadataId() != metadataId) {
            throw new IOException(restored.path() + " is version " + restored.version() + " of "
                    + Long.toHexString(restored.metadataId()) + ", wanted was " + version + " of "
                    + Long.toHexString(metadataId) + ": mfsmaster did not apply every change");
        }
        if (restored.sections().isEmpty()) {
            throw new IOException(restored.path() + " has no sections");
        }
        Path file = into.resolve("metadata.mfs");
        Files.move(restored.path(), file, StandardCopyOption.ATOMIC_MOVE);
        Files.deleteIfExists(into.resolve("mfsmaster-restore.cfg"));
        Files.deleteIfExists(into.resolve("mfsmaster-restore.log"));
        Archive.delete(work);
        ownership.apply(into);
        return BaseFile.open(file);
    }
}

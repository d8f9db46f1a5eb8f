package org.mfsha.moosefs.files;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Builds an {@link ReplicaDir} from an {@link ReplicaDirSource}.
 *
 * <p>The checkpoint is hard-linked, or copied if the target is on another file system. The changelogs are merged into
 * one new file. Both are on stable storage when {@link #assemble} returns. After a failure the target directory has no
 * checkpoint, so it cannot be restored by mistake.
 */
public final class ReplicaDirAssembler {
    private ReplicaDirAssembler() {}

    /**
     * The longest consistent history in a set of files.
     *
     * @param nextVersion the version after its last entry
     * @param damage why it may end before the last entry in the files, or empty if it does not
     */
    public record Extent(long nextVersion, Optional<String> damage) {}

    /** Reads all changelogs of a source, and returns how far {@link #assemble} can get with them. Modifies nothing. */
    public static Extent extentOf(ReplicaDirSource source) throws IOException {
        try (ChangelogMerger merger =
                ChangelogMerger.open(source.changelogs(), source.checkpoint().version())) {
            try {
                merger.skipToEnd();
                return new Extent(merger.nextVersion(), merger.malformedLine().map(Exception::getMessage));
            } catch (GapException | DivergedException e) {
                return new Extent(merger.nextVersion(), Optional.of(String.valueOf(e.getMessage())));
            }
        }
    }

    /**
     * Builds a replica in {@code target}, which must be empty or not exist.
     *
     * @param untilVersion the first version to exclude; all earlier entries must be available, and any other damage is
     *     ignored. If it is empty, only the remains of an interrupted write are ignored
     * @throws GapException if entries are missing
     * @throws DivergedException if two files contain different entries for the same version
     * @throws MetadataException if a file is malformed or the changelogs end before {@code untilVersion}
     */
    public static ReplicaDir assemble(ReplicaDirSource source, Path target, OptionalLong untilVersion)
            throws IOException {
        MetadataFile checkpoint = source.checkpoint();
        if (untilVersion.isPresent() && untilVersion.getAsLong() < checkpoint.version()) {
            throw new MetadataException(checkpoint.path() + ": checkpoint version " + checkpoint.version()
                    + " is later than the requested version " + untilVersion.getAsLong());
        }
        prepare(target);
        long nextVersion;
        List<Path> filesWithPartialLine;
        try (ChangelogMerger merger = ChangelogMerger.open(source.changelogs(), checkpoint.version())) {
            write(merger, target.resolve(ReplicaDir.CHANGELOG_NAME), untilVersion.orElse(Long.MAX_VALUE));
            if (untilVersion.isEmpty() && merger.malformedLine().isPresent()) {
                throw merger.malformedLine().get();
            }
            nextVersion = merger.nextVersion();
            filesWithPartialLine = merger.filesWithPartialLine();
        }
        long end = Math.min(nextVersion, untilVersion.orElse(Long.MAX_VALUE));
        if (untilVersion.isPresent() && end < untilVersion.getAsLong()) {
            throw new MetadataException(checkpoint.path().getParent() + ": the changelogs reach only version " + end
                    + ", but the requested version is " + untilVersion.getAsLong());
        }
        linkOrCopy(checkpoint.path(), target.resolve(ReplicaDir.CHECKPOINT_NAME));
        DurableFile.fsyncDirectory(target);
        return new ReplicaDir(target, checkpoint.version(), end, checkpoint.metadataId(), filesWithPartialLine);
    }

    private static void prepare(Path target) throws IOException {
        Files.createDirectories(target);
        try (Stream<Path> entries = Files.list(target)) {
            if (entries.findAny().isPresent()) {
                throw new MetadataException(target + ": cannot build a replica in a directory that is not empty");
            }
        }
    }

    private static void write(ChangelogMerger merger, Path file, long untilVersion) throws IOException {
        DurableFile.create(file, DurableFile.DEFAULT_MODE, out -> {
            while (merger.nextVersion() < untilVersion) {
                Optional<ChangelogEntry> entry = merger.next();
                if (entry.isEmpty()) {
                    break;
                }
                out.write(entry.get().bytes());
            }
        });
    }

    private static void linkOrCopy(Path checkpoint, Path target) throws IOException {
        try {
            Files.createLink(target, checkpoint);
        } catch (FileSystemException | UnsupportedOperationException _) {
            // The target is on another file system, or hard links are not supported. The owner of the source may have
            // replaced it with a link to a file that only root can read.
            DurableFile.createUnsynced(target, DurableFile.DEFAULT_MODE, DurableFile.Content.of(checkpoint));
        }
        DurableFile.fsyncFile(target); // A linked file may not be on disk yet either.
    }
}

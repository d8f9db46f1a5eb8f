package org.mfsha.moosefs.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The input files from which a replica is built: a checkpoint and changelogs.
 *
 * @param checkpoint the newest complete checkpoint
 * @param changelogs the changelog files, in any order; they may overlap
 * @param ignored files that are named like metadata files but are unusable, each with the reason
 */
public record ReplicaDirSource(MetadataFile checkpoint, List<Path> changelogs, List<String> ignored) {
    /** The changelog file names that {@code mfsmaster -a} accepts (changelog.c, changelog_checkname). */
    private static final Pattern CHANGELOG = Pattern.compile("changelog(_ml|_ml_back)?\\.[0-9]+\\.mfs");

    /**
     * The metadata file names that {@code mfsmaster -a} considers (metadata.c, meta_loadall), except for the checksum
     * file that it writes next to its latest checkpoint.
     */
    private static final Pattern CHECKPOINT = Pattern.compile("metadata(?!\\.crc$).+");

    /** Copies the lists. */
    public ReplicaDirSource {
        changelogs = List.copyOf(changelogs);
        ignored = List.copyOf(ignored);
    }

    /**
     * Scans a master's or metalogger's data directory, or a download directory. Modifies nothing.
     *
     * @throws MetadataException if there is no complete checkpoint, or if the checkpoints belong to different
     *     installations
     */
    public static ReplicaDirSource scan(Path directory) throws IOException {
        List<MetadataFile> checkpoints = new ArrayList<>();
        List<Path> changelogs = new ArrayList<>();
        List<String> ignored = new ArrayList<>();
        for (Path file : Directories.list(directory)) {
            if (Files.isRegularFile(file)) {
                String name = file.getFileName().toString();
                if (CHANGELOG.matcher(name).matches()) {
                    changelogs.add(file);
                } else if (CHECKPOINT.matcher(name).matches()) {
                    try {
                        checkpoints.add(MetadataFile.open(file));
                    } catch (MetadataException e) {
                        ignored.add(e.getMessage());
                    }
                }
            }
        }
        changelogs.sort(Comparator.naturalOrder());
        ignored.sort(Comparator.naturalOrder());
        return new ReplicaDirSource(newest(directory, checkpoints, ignored), changelogs, ignored);
    }

    /** Returns a copy with an additional changelog, such as the file of a {@link ChangelogFile}. */
    public ReplicaDirSource plus(Path changelog) {
        List<Path> extended = new ArrayList<>(changelogs);
        extended.add(changelog);
        return new ReplicaDirSource(checkpoint, extended, ignored);
    }

    /** Returns a copy with another checkpoint. */
    public ReplicaDirSource startingAt(MetadataFile other) {
        return new ReplicaDirSource(other, changelogs, ignored);
    }

    private static MetadataFile newest(Path directory, List<MetadataFile> checkpoints, List<String> ignored)
            throws MetadataException {
        List<Long> ids = checkpoints.stream()
                .map(MetadataFile::metadataId)
                .filter(id -> id != 0)
                .distinct()
                .toList();
        if (ids.size() > 1) {
            throw new MetadataException(directory + ": contains metadata files of different installations, with ids "
                    + ids.stream().map(Long::toHexString).toList());
        }
        return checkpoints.stream()
                .max(Comparator.comparingLong(MetadataFile::version))
                .orElseThrow(() -> new MetadataException(
                        directory + ": no complete metadata file found" + (ignored.isEmpty() ? "" : "; " + ignored)));
    }
}

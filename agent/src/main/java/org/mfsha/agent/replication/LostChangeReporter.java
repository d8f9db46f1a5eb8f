package org.mfsha.agent.replication;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogReader;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.LostChange;
import org.mfsha.moosefs.takeover.LostChangeDescriber;
import org.mfsha.moosefs.takeover.PathResolver;

/**
 * Lists the changelog entries that never became part of the committed history, in a form that operators can read. They
 * must be reported promptly, because the damage may be impossible to repair later.
 */
final class LostChangeReporter {
    private static final Logger LOG = System.getLogger(LostChangeReporter.class.getName());

    /** Bounds memory use. A leader writes fewer entries than this before its lease expires. */
    private static final int MAX_REPORTED = 100_000;

    private LostChangeReporter() {}

    /**
     * Returns the entries in the given changelog files from {@code version} on, in order and at most
     * {@link #MAX_REPORTED}. A version that is missing from all files but precedes an existing entry is reported as
     * unknown.
     *
     * @param checkpoint the checkpoint that the changelogs continue, used to resolve directory names; need not exist
     */
    static List<LostChange> collect(Path checkpoint, List<Path> changelogs, long version) throws IOException {
        SortedMap<Long, ChangelogEntry> lines = readEntries(changelogs, version);
        var changes = new LostChangeDescriber(
                PathResolver.before(List.copyOf(lines.values()), tryOpen(checkpoint), changelogs));
        List<LostChange> lost = new ArrayList<>();
        long next = version;
        for (ChangelogEntry line : lines.values()) {
            for (; next < line.version() && lost.size() < MAX_REPORTED; next++) {
                lost.add(LostChange.unknown(next));
            }
            if (lost.size() < MAX_REPORTED) {
                lost.add(changes.describe(line));
            }
            next = line.version() + 1;
        }
        return lost;
    }

    private static SortedMap<Long, ChangelogEntry> readEntries(List<Path> changelogs, long version) throws IOException {
        SortedMap<Long, ChangelogEntry> lines = new TreeMap<>();
        for (Path changelog : changelogs) {
            try (ChangelogReader reader = ChangelogReader.openWithGaps(changelog)) {
                for (var line = reader.next(); line.isPresent() && lines.size() < MAX_REPORTED; line = reader.next()) {
                    if (line.get().version() >= version) {
                        lines.putIfAbsent(line.get().version(), line.get());
                    }
                }
            }
        }
        return lines;
    }

    private static Optional<MetadataFile> tryOpen(Path checkpoint) {
        try {
            return Files.exists(checkpoint) ? Optional.of(MetadataFile.open(checkpoint)) : Optional.empty();
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not read checkpoint {0}; lost changelog entries are reported without the path names that it contains: {1}",
                    checkpoint,
                    e.getMessage());
            return Optional.empty();
        }
    }
}

package org.mfsha.agent.standby.loading;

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
import org.mfsha.core.history.RollbackVersion;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogReader;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.lost.LostChange;
import org.mfsha.moosefs.takeover.lost.LostChangeDescriber;
import org.mfsha.moosefs.takeover.lost.PathResolver;

/**
 * Lists the changelog entries that never became part of the committed history, in a form that operators can read. They
 * must be reported promptly, because the damage may be impossible to repair later.
 */
final class LostChangeReporter {
    private static final Logger LOG = System.getLogger(LostChangeReporter.class.getName());

    /** Bounds memory use. A leader writes fewer entries than this before its lease expires. */
    private static final int MAX_REPORTED = 100_000;

    /** Bounds the memory for the entries, and again for their descriptions, whose lengths users control. */
    private static final int MAX_TEXT_BYTES = 4 << 20;

    private static final int ENTRY_OVERHEAD_BYTES = 100;

    private LostChangeReporter() {}

    /**
     * Returns the entries in the given changelog files from {@code version} on, in order and at most
     * {@link #MAX_REPORTED}. A version that is missing from all files but precedes an existing entry is reported as
     * unknown. A report that has reached a limit ends with {@linkplain LostChange#omitted placeholders}.
     *
     * @param checkpoint the checkpoint that the changelogs continue, used to resolve directory names; need not exist
     */
    static List<LostChange> collect(Path checkpoint, List<Path> changelogs, long version) throws IOException {
        var entries = new FirstEntries();
        for (Path changelog : changelogs) {
            entries.read(changelog, version);
        }
        var describer = new LostChangeDescriber(
                PathResolver.before(List.copyOf(entries.lines.values()), tryOpen(checkpoint), changelogs));
        List<LostChange> lost = new ArrayList<>();
        long chars = 0;
        long first = entries.lines.isEmpty() ? version : RollbackVersion.skipUnused(version, entries.lines.firstKey());
        for (long next = first; next <= entries.lastVersion && lost.size() < MAX_REPORTED; next++) {
            if (next >= entries.omittedFrom || chars * Character.BYTES > MAX_TEXT_BYTES) {
                lost.add(LostChange.omitted(next));
            } else {
                ChangelogEntry line = entries.lines.remove(next);
                LostChange change = line == null ? LostChange.unknown(next) : describer.describe(line);
                chars += change.description().length()
                        + change.path().orElse("").length()
                        + change.target().orElse("").length();
                lost.add(change);
            }
        }
        return lost;
    }

    /** Keeps the entries with the lowest versions that fit into {@link #MAX_TEXT_BYTES}. */
    private static final class FirstEntries {
        final SortedMap<Long, ChangelogEntry> lines = new TreeMap<>();
        long lastVersion = -1;
        long omittedFrom = Long.MAX_VALUE;
        private long bytes;

        void read(Path changelog, long fromVersion) throws IOException {
            try (ChangelogReader reader = ChangelogReader.openWithGaps(changelog)) {
                for (var line = reader.next(); line.isPresent(); line = reader.next()) {
                    if (line.get().version() >= fromVersion) {
                        add(line.get());
                    }
                }
            }
        }

        private void add(ChangelogEntry line) {
            lastVersion = Math.max(lastVersion, line.version());
            if (line.version() < omittedFrom && lines.putIfAbsent(line.version(), line) == null) {
                bytes += line.text().length() + ENTRY_OVERHEAD_BYTES;
            }
            while (bytes > MAX_TEXT_BYTES) {
                ChangelogEntry last = lines.pollLastEntry().getValue();
                bytes -= last.text().length() + ENTRY_OVERHEAD_BYTES;
                omittedFrom = last.version();
            }
        }
    }

    private static Optional<MetadataFile> tryOpen(Path checkpoint) {
        try {
            return Files.exists(checkpoint) ? Optional.of(MetadataFile.open(checkpoint)) : Optional.empty();
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not read checkpoint {0}; lost changelog entries are "
                            + "reported without the path names that it contains: {1}",
                    checkpoint,
                    e.getMessage());
            return Optional.empty();
        }
    }
}

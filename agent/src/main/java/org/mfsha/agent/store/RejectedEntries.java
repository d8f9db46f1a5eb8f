package org.mfsha.agent.store;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.files.LogLine;
import org.mfsha.moosefs.takeover.RejectedEntry;

/**
 * Remembers the changelog entry that keeps this node from having a standby, and persists the entries that are to be skipped.
 * Thread-safe.
 */
public final class RejectedEntries {
    private static final Logger LOG = System.getLogger(RejectedEntries.class.getName());
    private static final String HEADER = "mfsha skipped-entries 1";

    private final Path file;
    private volatile List<RejectedEntry> skipped = List.of();
    private volatile Optional<RejectedEntry> blocking = Optional.empty();
    private volatile long unloadableVersion;
    private volatile long lastRejectedVersion;

    /** @throws IOException if the file exists and is damaged */
    RejectedEntries(Path file) throws IOException {
        this.file = file;
        List<String> lines = DurableFile.read(file).orElse(List.of(HEADER));
        List<RejectedEntry> entries = new ArrayList<>();
        for (String line : lines.subList(1, lines.size())) {
            String[] fields = line.split(" ", 3);
            if (!lines.getFirst().equals(HEADER) || fields.length != 3 || !fields[0].matches("[0-9]{1,18}")) {
                throw new IOException(file + ": invalid line '" + line + "'; delete the file");
            }
            entries.add(new RejectedEntry(Long.parseLong(fields[0]), fields[1], fields[2]));
        }
        skipped = List.copyOf(entries);
    }

    /** Notes an entry that a standby's mfsmaster has rejected. One that had no effect on the leader is skipped from now on. */
    public synchronized void rejected(RejectedEntry entry) {
        blocking = Optional.of(entry);
        lastRejectedVersion = entry.version();
        if (entry.hadNoEffect()) {
            try {
                skip(entry.version());
            } catch (IOException e) {
                LOG.log(
                        Level.ERROR,
                        "Failed to record that entry {0} is skipped: {1}",
                        entry.version(),
                        e.getMessage());
            }
        }
    }

    /** Notes that mfsmaster cannot load the metadata file of this version because of its content. */
    public void unloadable(long version) {
        unloadableVersion = version;
    }

    /** Forgets the failures: a standby has been built, or there is a new leader, whose history may be another. */
    public synchronized void clear() {
        blocking = Optional.empty();
        unloadableVersion = 0;
        lastRejectedVersion = 0;
    }

    /** The entry that was rejected last, unless it is skipped or no longer needed. */
    public Optional<RejectedEntry> blocking() {
        return blocking;
    }

    /** The oldest version of a metadata file that avoids the known failures; 1 if there are none. */
    public long minBaseVersion() {
        return Math.max(unloadableVersion, blocking.map(RejectedEntry::version).orElse(0L)) + 1;
    }

    /** Like {@link #minBaseVersion}, but also avoids an entry that is skipped, because more of its kind may follow it. */
    public long preferredBaseVersion() {
        return Math.max(minBaseVersion(), lastRejectedVersion + 1);
    }

    /**
     * Skips the {@link #blocking} entry in all future replays on this node.
     *
     * @throws IOException if it does not have this version, or the decision cannot be persisted
     */
    public synchronized RejectedEntry skip(long version) throws IOException {
        RejectedEntry entry = blocking.filter(known -> known.version() == version)
                .orElseThrow(() -> new IOException("entry " + version + " does not block this node's standby"
                        + blocking.map(known -> "; " + known.describe()).orElse("")));
        List<RejectedEntry> entries = new ArrayList<>(skipped);
        entries.add(entry);
        List<String> lines = new ArrayList<>(List.of(HEADER));
        entries.forEach(each -> lines.add(each.version() + " " + each.head() + " " + each.reason()));
        DurableFile.write(file, lines);
        skipped = List.copyOf(entries);
        blocking = Optional.empty();
        LOG.log(Level.WARNING, "{0}; it is skipped from now on", entry.describe());
        return entry;
    }

    /** Whether the entry is to be masked. */
    public boolean isSkipped(LogLine line) {
        for (RejectedEntry entry : skipped) {
            if (entry.matches(line)) {
                return true;
            }
        }
        return false;
    }
}

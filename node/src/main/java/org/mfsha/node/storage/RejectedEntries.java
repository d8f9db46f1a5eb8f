package org.mfsha.node.storage;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.takeover.replay.RejectedEntry;

/**
 * Tracks the changelog entry that prevents this node from running a standby because mfsmaster cannot replay it, and
 * persists the list of entries to skip. Thread-safe.
 */
public final class RejectedEntries {
    private static final Logger LOG = System.getLogger(RejectedEntries.class.getName());
    private static final String HEADER = "mfsha skipped-entries 1";

    private final Path file;
    private volatile List<RejectedEntry> skipped = List.of();
    private volatile Optional<RejectedEntry> blocking = Optional.empty();
    private volatile long lastRejectedVersion;

    /** @throws IOException if the file exists and is corrupt */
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

    /** Loads the skip list of the node with the given DATA_PATH, or fails if its file is corrupt. */
    public static RejectedEntries in(Path dataPath) throws IOException {
        return new RejectedEntries(dataPath.resolve("skipped-entries"));
    }

    /**
     * Records an entry that a standby's mfsmaster has rejected. If the entry had no effect on the leader, it is skipped
     * from now on.
     */
    public synchronized void rejected(RejectedEntry entry) {
        blocking = Optional.of(entry);
        lastRejectedVersion = entry.version();
        notifyAll();
        LOG.log(Level.WARNING, "{0}", entry.describe());
        if (entry.hadNoEffect()) {
            try {
                skip(entry.version());
            } catch (IOException e) {
                LOG.log(
                        Level.ERROR,
                        "could not persist the decision to skip changelog entry {0}: {1}",
                        entry.version(),
                        e.getMessage());
            }
        }
    }

    /**
     * Clears the recorded failures. Called when a standby has been built, or when there is a new leader, whose history
     * may differ.
     */
    public synchronized void clear() {
        blocking = Optional.empty();
        lastRejectedVersion = 0;
        notifyAll();
    }

    /**
     * Returns the rejected changelog entry that is {@link #blocking} the standby. If there is none but
     * {@link #isUnresolved} is true, waits up to the timeout for the standby to reject another entry.
     */
    public synchronized Optional<RejectedEntry> awaitBlocking(Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (blocking.isEmpty() && isUnresolved() && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        return blocking;
    }

    /** Returns the most recently rejected entry, unless it has been skipped or is no longer needed. */
    public Optional<RejectedEntry> blocking() {
        return blocking;
    }

    /** Returns whether an entry was rejected, and neither a standby has been built nor a new leader found since. */
    public boolean isUnresolved() {
        return lastRejectedVersion != 0;
    }

    /** Returns the lowest checkpoint version that avoids the recorded failures, or 1 if there are none. */
    public long minCheckpointVersion() {
        return blocking.map(RejectedEntry::version).orElse(0L) + 1;
    }

    /**
     * Returns a version like {@link #minCheckpointVersion}, but one that also avoids a skipped entry, because similar
     * entries may follow it.
     */
    public long preferredCheckpointVersion() {
        return Math.max(minCheckpointVersion(), lastRejectedVersion + 1);
    }

    /**
     * Skips the {@link #blocking} entry in all future replays on this node.
     *
     * @throws IOException if the blocking entry does not have this version, or the decision cannot be persisted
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
        LOG.log(Level.WARNING, "{0}; this entry will be skipped from now on", entry.describe());
        return entry;
    }

    /** Returns the versions of the skipped entries. */
    public Set<Long> skippedVersions() {
        return skipped.stream().map(RejectedEntry::version).collect(Collectors.toUnmodifiableSet());
    }

    /** Returns the length of the skip list, which only grows. */
    public int skippedCount() {
        return skipped.size();
    }

    /** Returns whether an entry is in the skip list and must be masked. */
    public boolean isSkipped(ChangelogEntry line) {
        for (RejectedEntry entry : skipped) {
            if (entry.matches(line)) {
                return true;
            }
        }
        return false;
    }
}

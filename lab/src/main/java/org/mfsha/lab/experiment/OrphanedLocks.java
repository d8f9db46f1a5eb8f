package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.moosefs.takeover.clients.InheritedState;

/**
 * Finds orphaned chunk locks in a changelog. {@code WRITE} locks a chunk or renews its lock, and {@code UNLOCK} and
 * {@code ROLLBACK} release it (filesystem.c, 4.59.2). A lock was orphaned if it expired before the next {@code WRITE}.
 */
final class OrphanedLocks {
    /** LOCKTIMEOUT in chunks.c, 4.59.2. */
    private static final long LOCK_SECONDS = 120;

    private static final Pattern ENTRY = Pattern.compile("(?<version>\\d+): (?<time>\\d+)\\|"
            + "(?:WRITE\\((?<inode>\\d+),[\\d,]+\\):(?<locked>\\d+)"
            + "|(?:UNLOCK\\(|ROLLBACK\\([\\d,]+,)(?<released>\\d+)\\)"
            + "|(?<snapshot>SNAPSHOT\\([1-9]\\d*,\\d+,[^,]*,0,.*)|SESDISCONNECTED.*)");

    private OrphanedLocks() {}

    /**
     * Returns the inodes of the files with an orphaned chunk lock.
     *
     * @param directory the data directory of a metalogger, or the parent of an mfsmaster's
     * @param sinceEpochSeconds locks that were taken earlier are ignored
     */
    static Set<Long> inodes(Path directory, long sinceEpochSeconds) throws IOException {
        Map<Long, Long> lockTimes = new HashMap<>();
        Set<Long> inodes = new HashSet<>();
        for (Matcher entry : entries(directory, sinceEpochSeconds)) {
            if (entry.group("released") != null) {
                lockTimes.remove(number(entry, "released"));
            } else if (entry.group("locked") != null) {
                Long previous = lockTimes.put(number(entry, "locked"), number(entry, "time"));
                if (previous != null && number(entry, "time") - previous >= LOCK_SECONDS) {
                    inodes.add(number(entry, "inode"));
                }
            }
        }
        return inodes;
    }

    /**
     * Returns whether a lock was held during a snapshot, then during a takeover, and until the recovery proxy stopped
     * waiting for its owner. The first two parameters are those of {@link #inodes}.
     *
     * @param mayHaveLostEnd whether the takeover may have lost the end of a write. No mount then asks for that lock
     *     again, so a snapshot after the takeover counts too
     */
    static boolean hasSharedLock(Path directory, long sinceEpochSeconds, boolean mayHaveLostEnd) throws IOException {
        Map<Long, Matcher> locks = new HashMap<>();
        long snapshot = 0;
        long snapshotBeforeTakeover = 0;
        for (Matcher entry : entries(directory, sinceEpochSeconds)) {
            if (entry.group("locked") != null) {
                locks.put(number(entry, "locked"), entry);
            } else if (entry.group("released") != null) {
                Matcher lock = locks.remove(number(entry, "released"));
                if (lock != null
                        && number(lock, "version") < (mayHaveLostEnd ? snapshot : snapshotBeforeTakeover)
                        && number(entry, "time") - number(lock, "time") >= InheritedState.MAX_WRITE_SECONDS) {
                    return true;
                }
            } else if (entry.group("snapshot") != null) {
                snapshot = number(entry, "version");
            } else {
                snapshotBeforeTakeover = snapshot; // A takeover disconnects the sessions.
            }
        }
        return false;
    }

    private static Collection<Matcher> entries(Path directory, long sinceEpochSeconds) throws IOException {
        SortedMap<Long, Matcher> entries = new TreeMap<>();
        // After a gap, the metalogger of MooseFS 3 has the earlier entries only in its downloads, changelog_ml_back.
        try (Stream<Path> tree = Files.walk(directory, 2)) {
            List<Path> files = tree.filter(file -> file.getFileName().toString().matches("changelog.*\\.mfs"))
                    .toList();
            for (Path file : files) {
                try (Stream<String> lines = Files.lines(file, StandardCharsets.ISO_8859_1)) {
                    lines.map(ENTRY::matcher)
                            .filter(entry -> entry.matches() && number(entry, "time") >= sinceEpochSeconds)
                            .forEach(entry -> entries.put(number(entry, "version"), entry));
                }
            }
        }
        return entries.values();
    }

    private static long number(Matcher entry, String group) {
        return Long.parseLong(entry.group(group));
    }
}

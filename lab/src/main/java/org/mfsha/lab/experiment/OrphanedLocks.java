package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds orphaned chunk locks in a changelog. {@code WRITE} locks a chunk or renews its lock, and {@code UNLOCK} and
 * {@code ROLLBACK} release it (filesystem.c, 4.59.2). A lock was orphaned if it expired before the next {@code WRITE}.
 */
final class OrphanedLocks {
    /** LOCKTIMEOUT in chunks.c, 4.59.2. */
    private static final long LOCK_SECONDS = 120;

    private static final Pattern ENTRY = Pattern.compile("(?<version>\\d+): (?<time>\\d+)\\|"
            + "(?:WRITE\\((?<inode>\\d+),[\\d,]+\\):(?<locked>\\d+)"
            + "|(?:UNLOCK\\(|ROLLBACK\\([\\d,]+,)(?<released>\\d+)\\))");

    private OrphanedLocks() {}

    /**
     * Returns the inodes of the files with an orphaned chunk lock.
     *
     * @param directory the data directory of a metalogger
     * @param sinceEpochSeconds locks that were taken earlier are ignored
     */
    static Set<Long> inodes(Path directory, long sinceEpochSeconds) throws IOException {
        SortedMap<Long, Matcher> entries = new TreeMap<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "changelog_ml.*.mfs")) {
            for (Path file : files) {
                try (Stream<String> lines = Files.lines(file, StandardCharsets.ISO_8859_1)) {
                    lines.map(ENTRY::matcher)
                            .filter(entry -> entry.matches() && number(entry, "time") >= sinceEpochSeconds)
                            .forEach(entry -> entries.put(number(entry, "version"), entry));
                }
            }
        }
        Map<Long, Long> lockTimes = new HashMap<>();
        Set<Long> inodes = new HashSet<>();
        for (Matcher entry : entries.values()) {
            if (entry.group("released") != null) {
                lockTimes.remove(number(entry, "released"));
            } else {
                Long previous = lockTimes.put(number(entry, "locked"), number(entry, "time"));
                if (previous != null && number(entry, "time") - previous >= LOCK_SECONDS) {
                    inodes.add(number(entry, "inode"));
                }
            }
        }
        return inodes;
    }

    private static long number(Matcher entry, String group) {
        return Long.parseLong(entry.group(group));
    }
}

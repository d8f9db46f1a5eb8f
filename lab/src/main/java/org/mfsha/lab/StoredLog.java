package org.mfsha.lab;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.mfsha.moosefs.files.Directories;

/**
 * Describes the log on a candidate's disk, independently of what its agent reports (package {@code agent.storage}).
 *
 * @param epochs the epochs that began with a takeover, oldest first
 * @param lastVersion the highest version of a complete entry; 0 if there is none
 */
public record StoredLog(List<Epoch> epochs, long lastVersion) {
    /** Orders logs as an election does: by the epoch of the last entry, and then by its version. */
    public static final Comparator<StoredLog> BY_LENGTH =
            Comparator.comparingLong(StoredLog::lastEpoch).thenComparingLong(StoredLog::lastVersion);

    private static final Pattern EPOCH = Pattern.compile("(?m)^epoch (\\d+) leader (\\S+) first (\\d+) ");
    private static final Pattern ENTRY = Pattern.compile("(?m)^(\\d+): \\d+\\|[^\\n\\x00]+\\n");
    private static final Pattern LEADER_LOG = Pattern.compile("epoch-(\\d+)\\.");

    /** One line of a lineage. */
    public record Epoch(long number, String leader, long firstVersion) {}

    /** Returns the longest log among the replicas of a host, or empty if it has none. No replica may be in deletion. */
    public static Optional<StoredLog> read(Host host) throws IOException {
        List<StoredLog> logs = new ArrayList<>();
        for (Path replica : Directories.matching(host.var("mfsha").resolve("replicas"), "*")) {
            if (Files.exists(replica.resolve("mfsha.lineage"))
                    && Files.notExists(replica.resolve("mfsha.quarantine"))) {
                logs.add(read(host, replica));
            }
        }
        return logs.stream().max(BY_LENGTH);
    }

    private static StoredLog read(Host host, Path replica) throws IOException {
        List<Epoch> epochs = find(EPOCH, replica.resolve("mfsha.lineage")).stream()
                .map(line -> new Epoch(Long.parseLong(line.group(1)), line.group(2), Long.parseLong(line.group(3))))
                .toList();
        List<Path> files = new ArrayList<>(Directories.matching(replica, "changelog.*.mfs"));
        if (!epochs.isEmpty() && epochs.getLast().leader().equals(host.name())) {
            for (Path file : Directories.matching(host.var("mfsha").resolve("leader-log"), "*.mfs")) {
                var name = LEADER_LOG.matcher(file.getFileName().toString());
                if (name.lookingAt()
                        && Long.parseLong(name.group(1)) == epochs.getLast().number()) {
                    files.add(file);
                }
            }
        }
        long lastVersion = 0;
        for (Path file : files) {
            for (MatchResult entry : find(ENTRY, file)) {
                lastVersion = Math.max(lastVersion, Long.parseLong(entry.group(1)));
            }
        }
        return new StoredLog(epochs, lastVersion);
    }

    /** Returns the epoch of the last entry, or 0 if there is none. */
    public long lastEpoch() {
        return epochs.stream()
                .filter(epoch -> epoch.firstVersion() <= lastVersion)
                .mapToLong(Epoch::number)
                .max()
                .orElse(0);
    }

    /** Returns whether this lineage includes the last entry of an earlier log, and therefore all its entries. */
    public boolean continues(StoredLog earlier) {
        long epoch = earlier.lastEpoch();
        return epochs.stream().anyMatch(own -> own.number() == epoch)
                && epochs.stream().allMatch(own -> own.number() <= epoch || own.firstVersion() > earlier.lastVersion);
    }

    @Override
    public String toString() {
        return "version " + lastVersion + " after " + epochs.subList(Math.max(0, epochs.size() - 3), epochs.size());
    }

    private static List<MatchResult> find(Pattern pattern, Path file) throws IOException {
        return pattern.matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                .results()
                .toList();
    }
}

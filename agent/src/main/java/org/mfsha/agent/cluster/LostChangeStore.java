package org.mfsha.agent.cluster;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.status.LostChangeList.Change;
import org.mfsha.agent.cluster.status.RecordJson;
import org.mfsha.moosefs.takeover.LostChange;
import tools.jackson.jr.ob.JSON;

/**
 * Stores the lost changelog entries that were found on this node. Each takeover with losses has one file, with one line
 * of JSON per entry, in version order. Thread-safe.
 */
public final class LostChangeStore {
    private final Path directory;

    public LostChangeStore(Path directory) {
        this.directory = directory;
    }

    /**
     * Adds the entries that are not yet stored.
     *
     * @return the total number of entries stored for the epoch
     */
    public synchronized long add(long epoch, List<LostChange> changes) throws IOException {
        Map<Long, Set<String>> byVersion = new TreeMap<>();
        for (String line : lines(epoch)) {
            Change known = RecordJson.read(Change.class, JSON.std.mapFrom(line));
            byVersion
                    .computeIfAbsent(known.version(), _ -> new LinkedHashSet<>())
                    .add(line);
        }
        for (LostChange change : changes) {
            byVersion
                    .computeIfAbsent(change.version(), _ -> new LinkedHashSet<>())
                    .add(JSON.std.asString(RecordJson.toMap(Change.of(change))));
        }
        List<String> all = byVersion.values().stream().flatMap(Set::stream).toList();
        write(file(epoch), all);
        return all.size();
    }

    /**
     * Returns a page of the entries that were lost in a takeover; empty if none are stored.
     *
     * @param offset the number of entries to skip
     */
    public synchronized List<Change> read(long epoch, long offset, int limit) throws IOException {
        if (Files.notExists(file(epoch))) {
            return List.of();
        }
        List<Change> changes = new ArrayList<>();
        try (Stream<String> lines = Files.lines(file(epoch), StandardCharsets.UTF_8)) {
            for (String line : (Iterable<String>) lines.skip(offset).limit(limit)::iterator) {
                changes.add(RecordJson.read(Change.class, JSON.std.mapFrom(line)));
            }
        }
        return changes;
    }

    private List<String> lines(long epoch) throws IOException {
        return Files.exists(file(epoch)) ? Files.readAllLines(file(epoch), StandardCharsets.UTF_8) : List.of();
    }

    private Path file(long epoch) {
        return directory.resolve(String.format(Locale.ROOT, "epoch-%06d.jsonl", epoch));
    }

    /** Replaces the file atomically. */
    private static void write(Path file, List<String> lines) throws IOException {
        Files.createDirectories(file.getParent());
        Path temporary = file.resolveSibling(file.getFileName() + ".new");
        Files.write(temporary, lines, StandardCharsets.UTF_8);
        try (FileChannel channel = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }
}

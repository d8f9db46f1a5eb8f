package org.mfsha.moosefs.takeover.lost;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogReader;
import org.mfsha.moosefs.files.FileName;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.tracking.EscapedName;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;

/**
 * Resolves inode numbers to paths, using a checkpoint and changelogs. Not thread-safe.
 *
 * <p>Changelog entries identify a parent directory only by its inode, so the ancestors are resolved one level at a
 * time. The files are read once per level, and only the required names are kept in memory.
 */
public final class PathResolver {
    private static final long ROOT = 1; // MFSCommunication.h, MFS_ROOT_ID
    private static final int MAX_LEVELS = 40;
    private static final String EXCHANGE = "1"; // MFSCommunication.h, MFS_RENAME_EXCHANGE, 4.59.2

    /** The checkpoint is read once per directory level, so a larger section would delay a rejoining node by minutes. */
    private static final long MAX_EDGE_SECTION_BYTES = 256L << 20;

    /** Bounds memory use. A path that needs further names starts at a directory's inode instead of at the root. */
    private static final int MAX_NAMES = 20_000;

    private final Map<Long, DirEntry> entries = new HashMap<>();

    private record DirEntry(long parent, String name) {}

    /**
     * The path of an inode, as far as it could be resolved.
     *
     * @param ancestor the inode of the directory at which the path starts; 1 is the root of the file system
     * @param path the path from that directory, without a leading slash
     */
    record ResolvedPath(long ancestor, String path) {
        boolean isAbsolute() {
            return ancestor == ROOT;
        }
    }

    /** Returns a resolver that contains no names. */
    public static PathResolver empty() {
        return new PathResolver();
    }

    /**
     * Returns a resolver for the inodes to which the given entries refer, with their names as of before the first
     * entry.
     *
     * @param changes the changelog entries, in order
     * @param checkpoint the checkpoint that precedes the changelogs
     * @param changelogs the changelog files, oldest first
     */
    public static PathResolver before(
            List<ChangelogEntry> changes, Optional<MetadataFile> checkpoint, List<Path> changelogs) throws IOException {
        var resolver = new PathResolver();
        if (changes.isEmpty()) {
            return resolver;
        }
        long untilVersion = changes.getFirst().version();
        Set<Long> visited = new HashSet<>(Set.of(ROOT, 0L));
        Set<Long> wanted = changes.stream()
                .flatMap(line -> tryParse(line).stream())
                .flatMap(line -> inodes(line).boxed())
                .filter(visited::add)
                .limit(MAX_NAMES / 2)
                .collect(Collectors.toSet());
        for (int level = 0; level < MAX_LEVELS && !wanted.isEmpty(); level++) {
            Map<Long, DirEntry> found = resolver.find(wanted, untilVersion, checkpoint, changelogs);
            resolver.entries.putAll(found);
            wanted = found.values().stream()
                    .map(DirEntry::parent)
                    .filter(visited::add)
                    .limit(MAX_NAMES - resolver.entries.size())
                    .collect(Collectors.toSet());
        }
        return resolver;
    }

    /**
     * Returns one path for each of a few thousand inodes of a checkpoint, in their order. A path whose start is unknown
     * begins with the inode of a directory.
     */
    public static List<String> paths(MetadataFile checkpoint, List<Long> inodes) throws IOException {
        var resolver = new PathResolver();
        Set<Long> visited = new HashSet<>(Set.of(ROOT));
        Set<Long> wanted = Set.copyOf(inodes);
        for (int level = 0; level < MAX_LEVELS && !wanted.isEmpty(); level++) {
            Map<Long, DirEntry> found = new HashMap<>();
            findInEdges(checkpoint, wanted, found);
            resolver.entries.putAll(found);
            wanted = found.values().stream()
                    .map(DirEntry::parent)
                    .filter(visited::add)
                    .collect(Collectors.toSet());
        }
        return inodes.stream()
                .map(resolver::resolve)
                .map(path -> (path.isAbsolute() ? "" : "inode " + path.ancestor()) + "/" + path.path())
                .toList();
    }

    private Map<Long, DirEntry> find(
            Set<Long> wanted, long untilVersion, Optional<MetadataFile> checkpoint, List<Path> changelogs)
            throws IOException {
        Map<Long, DirEntry> found = new HashMap<>();
        if (checkpoint.isPresent()) {
            findInCheckpoint(checkpoint.get(), wanted, found);
        }
        for (Path changelog : changelogs) {
            try (ChangelogReader reader = ChangelogReader.openWithGaps(changelog)) {
                for (var line = reader.next();
                        line.isPresent() && line.get().version() < untilVersion;
                        line = reader.next()) {
                    tryParse(line.get()).ifPresent(change -> recordName(change, wanted, found));
                }
            }
        }
        return found;
    }

    private static void findInCheckpoint(MetadataFile checkpoint, Set<Long> wanted, Map<Long, DirEntry> found)
            throws IOException {
        Optional<MetadataFile.Section> section = checkpoint.section("EDGE");
        if (section.isPresent() && section.get().lengthBytes() <= MAX_EDGE_SECTION_BYTES) {
            findInEdges(checkpoint, wanted, found);
        }
    }

    private static void findInEdges(MetadataFile checkpoint, Set<Long> wanted, Map<Long, DirEntry> found)
            throws IOException {
        new TolerantReader().read(checkpoint, "EDGE", record -> {
            long parent = record.value("in directory");
            if (parent != 0 && wanted.contains(record.value("inode"))) {
                found.put(record.value("inode"), new DirEntry(parent, FileName.of(record.content("name"))));
            }
        });
    }

    /** Updates the names according to a changelog entry. */
    void apply(ParsedEntry change) {
        recordName(change, Set.of(), entries);
    }

    /** @param wanted the inodes whose names to record; all inodes if empty */
    private static void recordName(ParsedEntry change, Set<Long> wanted, Map<Long, DirEntry> entries) {
        try {
            switch (change.operation().onFiles()) {
                case CREATE, SYMLINK -> recordName(change.numericResult(), change, 0, wanted, entries);
                case MOVE -> {
                    if (isExchange(change)) {
                        exchange(entryOf(change, 0), entryOf(change, 2), entries);
                    } else {
                        recordName(change.numericResult(), change, 2, wanted, entries);
                    }
                }
                case LINK -> {
                    if (!entries.containsKey(change.number(0))) {
                        recordName(change.number(0), change, 1, wanted, entries);
                    }
                }
                case NONE, UNLINK, SNAPSHOT, APPEND, RESTORE, PURGE, FREE_INODES -> {}
            }
        } catch (MetadataException _) {
            // A malformed entry provides no name and is reported verbatim.
        }
    }

    private static void recordName(
            long inode, ParsedEntry change, int parentIndex, Set<Long> wanted, Map<Long, DirEntry> entries)
            throws MetadataException {
        if (wanted.isEmpty() || wanted.contains(inode)) {
            entries.put(inode, entryOf(change, parentIndex));
        }
    }

    private static DirEntry entryOf(ParsedEntry change, int parentIndex) throws MetadataException {
        return new DirEntry(
                change.number(parentIndex), EscapedName.exact(change.arguments().get(parentIndex + 1)));
    }

    /**
     * Returns whether a MOVE entry exchanges the names of two files. Such an entry does not include their inodes
     * (4.59.2).
     */
    static boolean isExchange(ParsedEntry move) {
        return move.arguments().size() > 4 && move.arguments().get(4).equals(EXCHANGE);
    }

    private static void exchange(DirEntry one, DirEntry other, Map<Long, DirEntry> entries) {
        entries.replaceAll((_, entry) -> entry.equals(one) ? other : entry.equals(other) ? one : entry);
    }

    /** Returns the path of an inode. An unknown inode yields an empty path that starts at the inode itself. */
    ResolvedPath resolve(long inode) {
        String path = "";
        long current = inode;
        for (int level = 0; level < MAX_LEVELS && current != ROOT && entries.containsKey(current); level++) {
            DirEntry entry = entries.get(current);
            path = path.isEmpty() ? entry.name() : entry.name() + "/" + path;
            current = entry.parent();
        }
        return new ResolvedPath(current, path);
    }

    /** Returns the path of a directory entry. */
    ResolvedPath resolve(long parent, String name) {
        ResolvedPath directory = resolve(parent);
        return new ResolvedPath(
                directory.ancestor(), directory.path().isEmpty() ? name : directory.path() + "/" + name);
    }

    private static Optional<ParsedEntry> tryParse(ChangelogEntry line) {
        try {
            return Optional.of(ParsedEntry.parse(line));
        } catch (MetadataException _) {
            return Optional.empty(); // The entry is reported verbatim.
        }
    }

    /** Returns the inodes to which a changelog entry refers (filesystem.c, openfiles.c). */
    private static LongStream inodes(ParsedEntry change) {
        Stream<Integer> indexes = switch (change.operation()) {
            case MOVE -> Stream.of(0, 2);
            case LINK, SNAPSHOT, APPEND -> Stream.of(0, 1);
            case ACQUIRE, RELEASE -> Stream.of(1);
            case CREATE, SYMLINK, UNLINK, LENGTH, WRITE, TRUNC, ATTR, ACCESS, AMTIME -> Stream.of(0);
            case FLOCK, POSIXLOCK -> Stream.of(0);
            case SETXATTR, SETACL, SETEATTR, SETSCLASS, SETTRASHTIME, REPAIR, ROLLBACK -> Stream.of(0);
            case ADDATTR, AUTOARCH -> Stream.of(0);
            default -> Stream.of();
        };
        return indexes.flatMapToLong(index -> number(change, index));
    }

    private static LongStream number(ParsedEntry change, int index) {
        try {
            return LongStream.of(change.number(index));
        } catch (MetadataException _) {
            return LongStream.empty(); // The entry is reported verbatim.
        }
    }
}

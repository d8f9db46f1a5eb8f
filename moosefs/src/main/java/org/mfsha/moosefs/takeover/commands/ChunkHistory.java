package org.mfsha.moosefs.takeover.commands;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation.OnChunks;
import org.mfsha.moosefs.files.ChangelogOperation.OnFiles;
import org.mfsha.moosefs.files.ChangelogOperation.OnOpenFiles;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.layout.FileChunks;
import org.mfsha.moosefs.takeover.tracking.ReservationDetector;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Finds the chunk that a file had before a {@link ChunkOperation} replaced it. The entry of the operation names only
 * the new chunk. Not thread-safe.
 *
 * <p>The search looks for the last change of the same chunk index in the same file. It reads the recent entries first,
 * then older ones, and then the checkpoint. A snapshot or {@code mfsappendchunks} does not log the chunks that it gives
 * to a file. For such a file, the search must let mfsmaster restore a copy of the metadata, which is slow.
 */
final class ChunkHistory {
    /**
     * How many changelog entries {@link #searchRecentEntries} reads before the oldest of the chunk operations that it
     * examines.
     */
    static final long RECENT_ENTRIES = 1 << 14;

    private static final int WINDOW_GROWTH = 32;

    private final MetadataSource source;
    private final Set<Long> lostEntries = new HashSet<>();
    private final Map<ChunkOperation, Trace> traces = new HashMap<>();

    /** The history of the chunk index that one operation has changed, as far as the entries that were read show it. */
    static final class Trace {
        private final ChunkOperation operation;

        /**
         * The id of the chunk at that index after the entries read so far; 0 for a hole, and empty if it is unknown.
         */
        private OptionalLong current = OptionalLong.empty();

        /** The latest changelog timestamp at which the file is known to have existed. */
        private long aliveAtSeconds = Long.MAX_VALUE;

        /** Whether the inode number may have become free, so that a snapshot can use it for a new file. */
        private boolean mayBeFree;

        /** The chunk that the operation replaced; 0 for a hole, and empty if it is unknown. */
        OptionalLong previous = OptionalLong.empty();

        /** Whether the chunk that the operation replaced was changed through another file afterwards, or deleted. */
        boolean previousChanged;

        /**
         * Whether a later entry may have removed the chunk that the operation replaced from the last file that had it.
         * mfsmaster then deletes its copies. The changelog cannot rule that out, because mfsmaster logs CHUNKDEL only
         * later, and not at all while a chunkserver is absent (chunks.c).
         */
        boolean previousMayBeUnused;

        /** Whether a snapshot or {@code mfsappendchunks} may have given the new chunk to further files. */
        boolean mayBeShared;

        /**
         * Whether the new chunk may no longer be in the file. A later entry may have replaced it, or the file may have
         * been closed and deleted.
         */
        boolean mayBeDetached;

        private Trace(ChunkOperation operation) {
            this.operation = operation;
        }

        private void accept(ParsedEntry entry, boolean reservesInodes) throws MetadataException {
            if (entry.version() < operation.entryVersion()) {
                follow(entry);
            } else if (entry.version() == operation.entryVersion()) {
                previous = current;
            } else if (!reservesInodes) {
                watch(entry);
            }
        }

        private void acceptUnknown(ChangelogEntry entry) {
            current = OptionalLong.empty();
            previousMayBeUnused |= entry.version() > operation.entryVersion();
            mayBeShared |= entry.version() > operation.entryVersion();
            mayBeDetached |= entry.version() > operation.entryVersion();
        }

        private void follow(ParsedEntry entry) throws MetadataException {
            // The master's clock may have been set back.
            aliveAtSeconds = Math.min(aliveAtSeconds, entry.timestampSeconds());
            boolean namesFile = switch (entry.operation().onChunks()) {
                case WRITE, TRUNCATE, ROLL_BACK, DETACH, SET_LENGTH, REPAIR -> entry.number(0) == operation.inode();
                case NONE, UNLOCK, ADD, DELETE, SKIP_IDS, SHARE, SET_VERSION, CHUNKSERVER -> false;
            };
            if (namesFile) {
                chunkAfter(entry).ifPresent(chunk -> current = OptionalLong.of(chunk));
                seenAlive(entry);
            }
            switch (entry.operation().onFiles()) {
                case CREATE -> {
                    if (entry.numericResult() == operation.inode()) {
                        current = OptionalLong.of(0);
                        seenAlive(entry);
                    }
                }
                case FREE_INODES ->
                    mayBeFree |=
                            entry.arguments().isEmpty() || entry.timestampSeconds() - entry.number(0) > aliveAtSeconds;
                case SNAPSHOT -> current = mayBeFree ? OptionalLong.empty() : current;
                case APPEND -> current = entry.number(0) == operation.inode() ? OptionalLong.empty() : current;
                case NONE, PURGE, SYMLINK, LINK, UNLINK, MOVE, RESTORE -> {}
            }
        }

        private void seenAlive(ParsedEntry entry) {
            aliveAtSeconds = entry.timestampSeconds();
            mayBeFree = false;
        }

        /**
         * Returns the chunk that an entry for this file puts at the operation's index: 0 for a hole, or empty if the
         * entry leaves that index unchanged.
         */
        private OptionalLong chunkAfter(ParsedEntry entry) throws MetadataException {
            OnChunks effect = entry.operation().onChunks();
            if (effect == OnChunks.SET_LENGTH) {
                boolean cut = operation.index() >= Math.ceilDiv(entry.number(1), MooseConstants.CHUNK_BYTES);
                return cut ? OptionalLong.of(0) : OptionalLong.empty();
            }
            if (entry.number(1) != operation.index()) {
                return OptionalLong.empty();
            }
            return switch (effect) {
                case WRITE, TRUNCATE -> OptionalLong.of(entry.numericResult());
                case ROLL_BACK ->
                    entry.number(2) == entry.number(3) ? OptionalLong.empty() : OptionalLong.of(entry.number(2));
                case DETACH -> OptionalLong.of(entry.number(2));
                case REPAIR -> entry.numericResult() == 0 ? OptionalLong.of(0) : OptionalLong.empty();
                case NONE, UNLOCK, ADD, DELETE, SKIP_IDS, SHARE, SET_LENGTH, SET_VERSION, CHUNKSERVER ->
                    OptionalLong.empty();
            };
        }

        private void watch(ParsedEntry entry) throws MetadataException {
            previousMayBeUnused |= entry.operation().mayReleaseChunks();
            switch (entry.operation().onChunks()) {
                case SHARE -> mayBeShared = true;
                case DELETE -> previousChanged |= previous.equals(OptionalLong.of(entry.number(0)));
                case WRITE, TRUNCATE -> previousChanged |= previous.equals(OptionalLong.of(entry.numericResult()));
                case NONE, UNLOCK, ROLL_BACK, ADD, SKIP_IDS, DETACH, SET_LENGTH, REPAIR, SET_VERSION, CHUNKSERVER -> {}
            }
            mayBeDetached |= switch (entry.operation().onChunks()) {
                case WRITE, TRUNCATE, ROLL_BACK, DETACH, SET_LENGTH, REPAIR ->
                    entry.number(0) == operation.inode() && chunkAfter(entry).isPresent();
                case NONE, UNLOCK, ADD, DELETE, SKIP_IDS, SHARE, SET_VERSION, CHUNKSERVER -> false;
            };
            // mfsappendchunks replaces the chunks beyond the file's length. A later ACQUIRE means that the file may
            // have been closed and deleted in between, because a mount can report even a deleted file as open.
            mayBeDetached |= (entry.operation().onFiles() == OnFiles.APPEND && entry.number(0) == operation.inode())
                    || (entry.operation().onOpenFiles() == OnOpenFiles.OPEN && entry.number(1) == operation.inode());
        }
    }

    /** A position in a file, whose index counts from 0. */
    record Position(long inode, long index) {}

    ChunkHistory(MetadataSource source) {
        this.source = source;
    }

    /**
     * Makes the searches skip an operation whose command no chunkserver has executed. Its entry would otherwise count
     * as a change of its chunk, which may be the chunk that another operation has replaced.
     */
    void ignoreAsLost(ChunkOperation operation) {
        lostEntries.add(operation.entryVersion());
    }

    /**
     * Returns what the searches so far have found about the operation: the chunk that it replaced, and what has
     * happened to the old and the new chunk since.
     */
    Trace of(ChunkOperation operation) {
        return traces.computeIfAbsent(operation, Trace::new);
    }

    /**
     * Searches only the last {@link #RECENT_ENTRIES} entries before the operations. This takes milliseconds, and finds
     * the chunk that an operation replaced if its file was recently created or written.
     */
    void searchRecentEntries(Collection<ChunkOperation> operations) throws IOException {
        searchEntries(operations, RECENT_ENTRIES);
    }

    /**
     * Determines for each operation which chunk the file had at that position before the operation. If the search
     * fails, {@link #of} still returns the chunks that were found until then.
     *
     * @throws IOException if the source fails, or its metadata lacks a file
     */
    void searchEverything(Collection<ChunkOperation> operations) throws IOException {
        for (long window = RECENT_ENTRIES * WINDOW_GROWTH;
                !unknown(operations).isEmpty()
                        && firstVersion(unknown(operations)) - window > source.checkpointVersion();
                window *= WINDOW_GROWTH) {
            searchEntries(operations, window);
        }
        for (long version = source.checkpointVersion(); !unknown(operations).isEmpty(); ) {
            searchFrom(version, unknown(operations));
            if (unknown(operations).isEmpty()) {
                return;
            }
            if (firstVersion(unknown(operations)) == version) {
                throw new MetadataException("the metadata of version " + version
                        + " does not contain the file that changelog entry " + version + " changes");
            }
            version = firstVersion(unknown(operations));
        }
    }

    private List<ChunkOperation> unknown(Collection<ChunkOperation> operations) {
        return operations.stream()
                .filter(operation -> of(operation).previous.isEmpty())
                .toList();
    }

    private static long firstVersion(List<ChunkOperation> operations) {
        return operations.stream().mapToLong(ChunkOperation::entryVersion).min().orElseThrow();
    }

    private void searchEntries(Collection<ChunkOperation> operations, long window) throws IOException {
        List<ChunkOperation> wanted = unknown(operations);
        if (!wanted.isEmpty()) {
            follow(
                    Math.max(source.checkpointVersion(), firstVersion(wanted) - window),
                    wanted.stream().map(Trace::new).toList());
        }
    }

    private void searchFrom(long version, List<ChunkOperation> wanted) throws IOException {
        List<Trace> started = wanted.stream().map(Trace::new).toList();
        Map<Long, List<Trace>> byInode = started.stream().collect(Collectors.groupingBy(t -> t.operation.inode()));
        source.readFiles(version, new FileChunks.Visitor() {
            private List<Trace> ofFile = List.of();

            @Override
            public void file(long inode) {
                ofFile = byInode.getOrDefault(inode, List.of());
                ofFile.forEach(trace -> trace.current = OptionalLong.of(0));
            }

            @Override
            public void chunk(long inode, long index, long chunk) {
                for (Trace trace : ofFile) {
                    if (trace.operation.index() == index) {
                        trace.current = OptionalLong.of(chunk);
                    }
                }
            }
        });
        follow(version, started);
    }

    /**
     * Applies the changelog from the given version to the traces. They are stored only after the last entry has been
     * read, because any later entry can show that an undo is unsafe.
     */
    private void follow(long fromVersion, List<Trace> started) throws IOException {
        var reservation = new ReservationDetector();
        source.readEntries(fromVersion, entry -> {
            if (lostEntries.contains(entry.version())) {
                return;
            }
            try {
                ParsedEntry parsed = ParsedEntry.parse(entry);
                boolean reservesInodes = reservation.accept(parsed);
                for (Trace trace : started) {
                    trace.accept(parsed, reservesInodes);
                }
            } catch (MetadataException _) {
                started.forEach(trace -> trace.acceptUnknown(entry));
            }
        });
        started.forEach(trace -> traces.put(trace.operation, trace));
    }

    /** Returns, by chunk, all positions that hold these chunks before the entry with the given version. */
    Map<Long, List<Position>> positions(Collection<Long> chunks, long version) throws IOException {
        Map<Long, List<Position>> found = new HashMap<>();
        chunks.forEach(chunk -> found.put(chunk, new ArrayList<>()));
        source.readFiles(version, new FileChunks.Visitor() {
            @Override
            public void file(long inode) {}

            @Override
            public void chunk(long inode, long index, long chunk) {
                List<Position> positions = found.get(chunk);
                if (positions != null) {
                    positions.add(new Position(inode, index));
                }
            }
        });
        return found;
    }
}

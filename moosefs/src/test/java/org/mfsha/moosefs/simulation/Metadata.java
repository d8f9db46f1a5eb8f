package org.mfsha.moosefs.simulation;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.mfsha.moosefs.wire.ReplyRecord.Owners;

/** The state of mfsmaster that its changelog restores (filesystem.c and chunks.c). */
final class Metadata {
    static final long LOCK_TIMEOUT = 120 * Events.SECOND;

    /**
     * A changelog entry.
     *
     * @param inode the file that loses an acknowledged change with this entry; 0 for none
     * @param storedAt when the standby has it
     * @param owners what the interposer has recorded for a chunk lock
     */
    record Entry(String text, int inode, long storedAt, Consumer<Metadata> change, Optional<Owners> owners) {
        Entry(String text, int inode, long storedAt, Consumer<Metadata> change) {
            this(text, inode, storedAt, change, Optional.empty());
        }

        Entry withOwners(Owners recorded) {
            return new Entry(text, inode, storedAt, change, Optional.of(recorded));
        }
    }

    static final class File {
        final TreeMap<Integer, Long> chunks = new TreeMap<>();
        long length;
    }

    static final class Chunk {
        int version = 1;
        int files;
        long lockedUntil = -1;

        /** The session that locked it last, and the file through which it did. Only the model knows this. */
        long owner;

        int ownerInode;
    }

    final Map<Integer, File> files = new TreeMap<>();
    final Map<Long, Chunk> chunks = new TreeMap<>();
    long nextChunkId = 1;

    /** The inode that has the name of the {@link Inbox}; 0 for none. */
    int inbox;

    /** The existing {@link SharedNames}. */
    final Set<Character> names = new HashSet<>();

    /** The session that has changed each of them last, and how often each call was executed. For the checks only. */
    final Map<Character, Long> lastChangers = new HashMap<>();

    final Map<SharedNames.Call, Integer> executions = new HashMap<>();

    File file(int inode) {
        return requireNonNull(files.get(inode));
    }

    Chunk chunk(long id) {
        return requireNonNull(chunks.get(id));
    }

    /** Returns 0 for a hole. */
    long chunkAt(int inode, int index) {
        return file(inode).chunks.getOrDefault(index, 0L);
    }

    /** Puts a chunk, which may be new, at a position of a file; id 0 leaves a hole. */
    void place(int inode, int index, long id) {
        Long previous =
                id == 0 ? file(inode).chunks.remove(index) : file(inode).chunks.put(index, id);
        if (previous != null) {
            chunk(previous).files--;
        }
        if (id != 0) {
            chunks.computeIfAbsent(id, _ -> new Chunk()).files++;
            nextChunkId = Math.max(nextChunkId, id + 1);
        }
    }

    void setLength(int inode, long length) {
        File file = file(inode);
        file.length = length;
        while (!file.chunks.isEmpty() && file.chunks.lastKey() * Wire.CHUNK_BYTES >= length) {
            place(inode, file.chunks.lastKey(), 0);
        }
    }

    /** Shares the chunks whether or not they are locked (fsnodes_snapshot). */
    void snapshot(int source, int copy) {
        files.put(copy, new File());
        file(copy).length = file(source).length;
        file(source).chunks.forEach((index, id) -> place(copy, index, id));
    }
}

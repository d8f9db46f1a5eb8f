package org.mfsha.moosefs.takeover.lost;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.BitSet;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.layout.FileChunks;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;

/**
 * The files that could not be read if earlier metadata replaced the current one. A chunkserver keeps only the newest
 * version of a chunk, and mfsmaster accepts only the version that its metadata names (chunks.c, chunk_server_has_chunk;
 * 3.0.117 and 4.59.2). Files that were in the trash at the earlier time are left out.
 *
 * @param rewritten the inodes with a chunk whose version has increased since; a repair gives them their newer contents
 * @param deleted the inodes with a chunk that no file uses any more, so that it is deleted or soon will be
 */
public record UnreadableFiles(BitSet rewritten, BitSet deleted) {
    /** The highest bit of the stored version is a flag (chunks.c, chunk_store). */
    private static final long VERSION_MASK = 0x7FFF_FFFF;

    /**
     * Compares two checkpoints. Needs about 30 bytes outside the heap for each chunk of the current one.
     *
     * @param nowSeconds the current time in seconds since 1970
     * @throws MetadataException if a checkpoint has a layout that mfsha does not know
     */
    public static UnreadableFiles between(MetadataFile earlier, MetadataFile current, long nowSeconds)
            throws IOException {
        var files = new UnreadableFiles(new BitSet(), new BitSet());
        try (Arena arena = Arena.ofConfined()) {
            long[] count = {0};
            read(current, "CHNK", _ -> count[0]++);
            var chunks = new ChunkTable(arena, count[0]);
            // mfsmaster keeps an unused chunk while it is locked, as those that an earlier rollback has left are.
            read(
                    current,
                    "CHNK",
                    chunk -> chunks.add(
                            chunk.value("chunk"),
                            chunk.value("version") & VERSION_MASK,
                            chunk.value("locked until") > nowSeconds));
            forEachChunk(current, (_, chunk) -> chunks.markKept(chunk));
            read(earlier, "CHNK", chunk -> chunks.compare(chunk.value("chunk"), chunk.value("version") & VERSION_MASK));
            forEachChunk(earlier, (inode, chunk) -> {
                if (!chunks.isKept(chunk)) {
                    files.deleted.set(Math.toIntExact(inode));
                } else if (chunks.isNewer(chunk)) {
                    files.rewritten.set(Math.toIntExact(inode));
                }
            });
        }
        read(earlier, "EDGE", edge -> {
            if (edge.value("in directory") == 0) { // In the trash, or deleted but open (filesystem.c, fs_storeedge).
                files.deleted.clear(Math.toIntExact(edge.value("inode")));
                files.rewritten.clear(Math.toIntExact(edge.value("inode")));
            }
        });
        files.rewritten.andNot(files.deleted);
        return files;
    }

    private static void read(MetadataFile checkpoint, String section, TolerantReader.Visitor visitor)
            throws IOException {
        if (!new TolerantReader().read(checkpoint, section, visitor)) {
            throw new MetadataException(
                    "mfsha does not know the layout of the section " + section + " in this version of MooseFS");
        }
    }

    private interface ChunkVisitor {
        void accept(long inode, long chunk);
    }

    private static void forEachChunk(MetadataFile checkpoint, ChunkVisitor visitor) throws IOException {
        FileChunks.read(checkpoint, new FileChunks.Visitor() {
            @Override
            public void file(long inode) {}

            @Override
            public void chunk(long inode, long index, long chunk) {
                visitor.accept(inode, chunk);
            }
        });
    }

    /** A hash table with linear probing. A slot is {@code chunk:64 version:32 flags:32}; no chunk has the id 0. */
    private static final class ChunkTable {
        private static final int SLOT_BYTES = 16;
        private static final int VERSION = 8;
        private static final int FLAGS = 12;
        private static final int KEPT = 1;
        private static final int NEWER = 2;

        private final MemorySegment slots;
        private final long capacity;

        ChunkTable(Arena arena, long chunks) {
            this.capacity = chunks + chunks / 2 + 1;
            this.slots = arena.allocate(capacity * SLOT_BYTES, Long.BYTES);
        }

        void add(long chunk, long version, boolean isKept) {
            long slot = find(chunk);
            slots.set(ValueLayout.JAVA_LONG, slot, chunk);
            slots.set(ValueLayout.JAVA_INT, slot + VERSION, (int) version);
            slots.set(ValueLayout.JAVA_INT, slot + FLAGS, isKept ? KEPT : 0);
        }

        void markKept(long chunk) {
            setFlag(find(chunk), KEPT);
        }

        void compare(long chunk, long earlierVersion) {
            long slot = find(chunk);
            if (slots.get(ValueLayout.JAVA_INT, slot + VERSION) > earlierVersion) {
                setFlag(slot, NEWER);
            }
        }

        boolean isKept(long chunk) {
            return (flags(find(chunk)) & KEPT) != 0;
        }

        boolean isNewer(long chunk) {
            return (flags(find(chunk)) & NEWER) != 0;
        }

        private int flags(long slot) {
            return slots.get(ValueLayout.JAVA_INT, slot + FLAGS);
        }

        private void setFlag(long slot, int flag) {
            if (slots.get(ValueLayout.JAVA_LONG, slot) != 0) {
                slots.set(ValueLayout.JAVA_INT, slot + FLAGS, flags(slot) | flag);
            }
        }

        /** Returns the offset of the chunk's slot, or else of a free one. The multiplier spreads consecutive ids. */
        private long find(long chunk) {
            long slot = Math.unsignedMultiplyHigh(chunk * 0x9E37_79B9_7F4A_7C15L, capacity) * SLOT_BYTES;
            while (slots.get(ValueLayout.JAVA_LONG, slot) != 0 && slots.get(ValueLayout.JAVA_LONG, slot) != chunk) {
                slot = (slot + SLOT_BYTES) % slots.byteSize();
            }
            return slot;
        }
    }
}

package org.mfsha.moosefs.layout;

import java.io.IOException;
import java.util.List;

/** Defines the layouts of the sections for chunks, chunkservers and storage classes. */
final class ChunkLayouts {
    /** Chunk flag: add 256 to the number of storage classes in the next byte (chunks.c, chunk_store, 4.59.2). */
    private static final int MANY_CLASSES = 0x80;

    private ChunkLayouts() {}

    static List<Layout> all() {
        return List.of(
                // chunks.c, chunk_store: 1.1 in 3.0.117, 1.2 in 4.57.5 and 4.59.2; 1.0 from chunk_load.
                Layout.of("CHNK", 0x10, 0x12, ChunkLayouts::chunkHeader, ChunkLayouts::chunk),
                // csdb.c, csdb_store: the same in all three versions.
                Layout.of("CSDB", 0x13, 0x13, in -> in.number("chunkservers", 4), ChunkLayouts::chunkserver),
                // storageclass.c, sclass_store: 1.6 in 3.0.117, 1.12 in 4.57.5 and 4.59.2.
                Layout.of("SCLA", 0x16, 0x16, ChunkLayouts::storageClassHeaderV3, ChunkLayouts::storageClassV3),
                Layout.of("SCLA", 0x1C, 0x1C, ChunkLayouts::storageClassHeader, ChunkLayouts::storageClass));
    }

    private static long chunkHeader(Fields in) throws IOException {
        in.number("next chunk", 8);
        return Layout.UNTIL_END_MARKER;
    }

    private static boolean chunk(Fields in) throws IOException {
        long id = in.key("chunk", 8);
        in.number("version", 4);
        in.notReproduced("locked until", 4); // In 3.0.117, chunk replication changes it without a changelog entry.
        long flags = in.format() >= 0x11 ? in.number("flags", 1) : 0;
        if (in.format() >= 0x12) {
            long classes = in.number("storage classes", 1) + ((flags & MANY_CLASSES) == 0 ? 0 : 256);
            // A file count per storage class. If there are several classes, one more byte gives the chunk's own class.
            in.raw("files", 4 * classes + (classes > 1 ? 1 : 0));
        }
        return id != 0;
    }

    private static boolean chunkserver(Fields in) throws IOException {
        in.address("chunkserver", true);
        in.key("port", 2);
        in.number("id", 2);
        in.number("maintenance", 1);
        in.time("maintenance until");
        return true;
    }

    private static long storageClassHeaderV3(Fields in) throws IOException {
        in.setHeaderValue(in.number("alternatives per label", 1));
        return Layout.UNTIL_END_MARKER;
    }

    /** Reads a storage class in the MooseFS 3 layout. */
    private static boolean storageClassV3(Fields in) throws IOException {
        long id = in.key("storage class", 2);
        long nameLength = in.number("name length", 1);
        in.number("admin only", 1);
        in.number("mode", 1);
        in.number("archive delay", 2);
        long labels = in.number("labels for creation", 1)
                + in.number("labels for keeping", 1)
                + in.number("labels for archive", 1);
        in.text("name", nameLength);
        in.raw("labels", labels * 4 * in.headerValue());
        return id != 0;
    }

    private static long storageClassHeader(Fields in) throws IOException {
        in.setHeaderValue(in.number("bytes per expression", 2));
        in.number("version of erasure coding", 1);
        return Layout.UNTIL_END_MARKER;
    }

    /** Reads a storage class in the MooseFS 4 layout. */
    private static boolean storageClass(Fields in) throws IOException {
        long id = in.key("storage class", 2);
        if (id == 0) {
            return false;
        }
        long nameLength = in.number("name length", 1);
        long descriptionLength = in.number("description length", 1);
        in.number("priority", 4);
        in.number("export group", 1);
        in.number("admin only", 1);
        in.number("mode", 1);
        in.number("archive mode", 1);
        in.number("archive delay", 2);
        in.number("minimum size to archive", 8);
        in.number("minimum trash time", 2);
        long expressions = readCopyRule(in, "creation")
                + readCopyRule(in, "keeping")
                + readErasureCodingRule(in, "archive")
                + readErasureCodingRule(in, "trash");
        in.text("name", nameLength);
        in.text("description", descriptionLength);
        in.raw("expressions", expressions * in.headerValue());
        return true;
    }

    private static long readCopyRule(Fields in, String stage) throws IOException {
        long labels = in.number("labels for " + stage, 1);
        in.number("uniqueness mask for " + stage, 4);
        in.number("mode for " + stage, 1);
        return labels;
    }

    private static long readErasureCodingRule(Fields in, String stage) throws IOException {
        long labels = in.number("labels for " + stage, 1);
        in.number("erasure coding for " + stage, 1);
        in.number("uniqueness mask for " + stage, 4);
        in.number("mode for " + stage, 1);
        return labels;
    }
}

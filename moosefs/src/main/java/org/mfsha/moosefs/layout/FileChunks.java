package org.mfsha.moosefs.layout;

import java.io.IOException;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;

/** Reads which chunks each file of a checkpoint consists of (filesystem.c, fs_storenode, 3.0.117 to 4.59.2). */
public final class FileChunks {
    private FileChunks() {}

    /** Receives each file, including those in the trash and those that are deleted but open, and then its chunks. */
    public interface Visitor {
        /** Starts a file. */
        void file(long inode);

        /** Processes a chunk of the current file. The index counts from 0, and holes are left out. */
        void chunk(long inode, long index, long chunk);
    }

    /**
     * Reads the section NODE. Files of any size are streamed.
     *
     * @throws MetadataException if the section is missing, corrupt or of an unknown layout
     */
    public static void read(MetadataFile checkpoint, Visitor visitor) throws IOException {
        MetadataFile.Section section = checkpoint
                .section("NODE")
                .orElseThrow(() -> new MetadataException(checkpoint.path() + " has no section NODE"));
        Layout known = Layout.of(section)
                .orElseThrow(() -> new MetadataException(
                        checkpoint.path() + ": section NODE has the unknown layout " + section.layout()));
        Layout.RecordParser parser = in -> FileSystemLayouts.node(in, file -> {
            long inode = file.value("inode");
            visitor.file(inode);
            for (long index = 0, count = file.value("number of chunks"); index < count; index++) {
                long chunk = file.skipLong();
                if (chunk != 0) {
                    visitor.chunk(inode, index, chunk);
                }
            }
        });
        Layout streaming = Layout.of("NODE", known.minFormat(), known.maxFormat(), known.headerParser(), parser);
        SectionReader.read(checkpoint, section, streaming, (_, _) -> true);
    }
}

package org.mfsha.moosefs.takeover.replay;

import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Optional;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.wire.PlaceholderChunkserver;

/**
 * Removes the {@linkplain PlaceholderChunkserver placeholder chunkservers} from a checkpoint that leaves mfsha. A plain
 * mfsmaster would wait for them: it reports neither a lost chunk nor a lack of space while a listed chunkserver is
 * absent (chunks.c, csdb_have_all_servers; 4.59.2).
 */
public final class PlaceholderRemoval {
    /** The section has a count of 32 bits, followed by records of equal length (csdb.c, csdb_store). */
    private static final String SECTION = "CSDB";

    private PlaceholderRemoval() {}

    /**
     * Replaces a checkpoint atomically with a copy that lists no placeholder, if it lists any. The copy belongs to the
     * caller's user, and other hard links keep the original. The metadata version does not change.
     *
     * @return false, without changing anything, if the list of chunkservers has an unknown layout
     */
    public static boolean apply(Path file) throws IOException {
        MetadataFile checkpoint = MetadataFile.open(file);
        Optional<MetadataFile.Section> section = checkpoint.section(SECTION);
        if (section.isEmpty()) {
            return true;
        }
        var placeholders = new BitSet();
        int[] count = {0};
        boolean readable = new TolerantReader()
                .read(
                        checkpoint,
                        SECTION,
                        record -> placeholders.set(count[0]++, record.value("port") == PlaceholderChunkserver.PORT));
        if (readable && !placeholders.isEmpty()) {
            DurableFile.replace(
                    file,
                    Files.getPosixFilePermissions(file),
                    out -> write(checkpoint, section.get(), count[0], placeholders, new DataOutputStream(out)));
        }
        return readable;
    }

    private static void write(
            MetadataFile source, MetadataFile.Section section, int count, BitSet omitted, DataOutputStream out)
            throws IOException {
        int recordBytes = (int) ((section.lengthBytes() - Integer.BYTES) / count);
        int kept = count - omitted.cardinality();
        source.copy(0, section.offset() - Long.BYTES, out); // The section's length precedes its content.
        out.writeLong(Integer.BYTES + (long) kept * recordBytes);
        out.writeInt(kept);
        try (InputStream in = source.open(section)) {
            in.skipNBytes(Integer.BYTES);
            for (int position = 0; position < count; position++) {
                byte[] record = in.readNBytes(recordBytes);
                if (!omitted.get(position)) {
                    out.write(record);
                }
            }
        }
        source.copy(section.offset() + section.lengthBytes(), source.sizeBytes(), out);
    }
}

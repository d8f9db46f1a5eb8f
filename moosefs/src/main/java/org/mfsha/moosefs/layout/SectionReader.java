package org.mfsha.moosefs.layout;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;

/** Iterates over the records of one section of a metadata file. */
public final class SectionReader {
    private SectionReader() {}

    /** Receives the records of a section in order. */
    public interface Visitor {
        /**
         * Processes a record.
         *
         * @param record the record's fields, valid only during the call
         * @param isHeader whether this is the section header
         * @return whether to continue with the next record
         */
        boolean record(Fields record, boolean isHeader) throws IOException;
    }

    /**
     * Passes the section header and then every record to the visitor.
     *
     * @throws MetadataException if the section's content does not match its layout
     */
    public static void read(MetadataFile file, MetadataFile.Section section, Layout layout, Visitor visitor)
            throws IOException {
        String location = file.path() + ": section " + section.name();
        try (InputStream in = file.open(section)) {
            Fields fields = Fields.of(in, section.format());
            fields.startRecord();
            long count = layout.headerParser().read(fields);
            boolean proceed = visitor.record(fields, true);
            for (long recordsRead = 0;
                    proceed && (count == Layout.UNTIL_END_MARKER || recordsRead < count);
                    recordsRead++) {
                fields.startRecord();
                if (!layout.recordParser().read(fields)) {
                    if (!fields.isAllZeros()) {
                        throw new MetadataException(location + " has a corrupt end marker");
                    }
                    break;
                }
                proceed = visitor.record(fields, false);
            }
            if (proceed && fields.hasMore()) {
                throw new MetadataException(location + " has unexpected data after its last record");
            }
        } catch (EOFException _) {
            throw new MetadataException(location + " ends in the middle of a record");
        }
    }
}

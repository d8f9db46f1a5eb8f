package org.mfsha.moosefs.layout;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.MetadataFile;

/**
 * Defines how to parse one section of a metadata file, for a range of layout versions.
 *
 * @param section the section name
 * @param minFormat the lowest supported layout version, encoded as in {@link MetadataFile.Section}
 * @param maxFormat the highest supported layout version
 * @param headerParser parses the section header, which precedes the records
 * @param recordParser parses one record
 * @param allowsExtraRecords whether a file rebuilt from the changelog may contain records that the original lacks
 */
public record Layout(
        String section,
        int minFormat,
        int maxFormat,
        HeaderParser headerParser,
        RecordParser recordParser,
        boolean allowsExtraRecords) {
    /** The record count of a section that ends with an end marker instead of having a fixed number of records. */
    static final long UNTIL_END_MARKER = -1;

    private static final List<Layout> ALL = Stream.of(FileSystemLayouts.all(), ClientLayouts.all(), ChunkLayouts.all())
            .flatMap(List::stream)
            .toList();

    /** Parses the section header, which precedes the records. */
    interface HeaderParser {
        /** Reads the header and returns the number of records that follow, or {@link #UNTIL_END_MARKER}. */
        long read(Fields in) throws IOException;
    }

    /** Parses the records of a section. */
    interface RecordParser {
        /** Reads one record. Returns false if it is the end marker. */
        boolean read(Fields in) throws IOException;
    }

    /** Returns the layout for a section's name and layout version, or empty if it is unknown. */
    public static Optional<Layout> of(MetadataFile.Section section) {
        return ALL.stream()
                .filter(layout -> layout.section().equals(section.name()))
                .filter(layout -> section.format() >= layout.minFormat() && section.format() <= layout.maxFormat())
                .findFirst();
    }

    /**
     * Parses a copied record again and returns its fields as text.
     *
     * @param record the result of {@link Fields#copy}
     * @param isHeader whether the bytes are the section header
     * @param format the section's layout version
     * @param headerValue the result of {@link Fields#headerValue}
     */
    public List<Fields.Field> describe(byte[] record, boolean isHeader, int format, long headerValue)
            throws IOException {
        Fields fields = Fields.forDescription(record, format, headerValue);
        if (isHeader) {
            this.headerParser.read(fields);
        } else {
            recordParser.read(fields);
        }
        return fields.descriptions();
    }

    static Layout of(
            String section, int minFormat, int maxFormat, HeaderParser headerParser, RecordParser recordParser) {
        return new Layout(section, minFormat, maxFormat, headerParser, recordParser, false);
    }

    /** Returns a copy of this layout that permits records in the rebuilt file that the leader's file lacks. */
    Layout allowingExtraRecords() {
        return new Layout(section, minFormat, maxFormat, headerParser, recordParser, true);
    }
}

package org.mfsha.moosefs.compare;

import java.util.List;

/**
 * Describes a section in which two metadata files differ.
 *
 * @param section the section name, four upper-case letters
 * @param records the number of records that differ or exist in only one file; at least 1
 * @param truncated whether there are further differences that were not counted
 * @param examples descriptions of the first differing records, identified by their key (inode, chunk and so on)
 */
public record Divergence(String section, int records, boolean truncated, List<String> examples) {
    /** Copies the list. */
    public Divergence {
        examples = List.copyOf(examples);
    }

    /** Formats the divergence as one line of text. */
    public String format() {
        return "section " + section + ": " + (truncated ? "at least " : "") + records
                + (records == 1 && !truncated ? " record differs: " : " records differ, for example: ")
                + String.join("; ", examples);
    }
}

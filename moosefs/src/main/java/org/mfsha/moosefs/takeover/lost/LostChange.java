package org.mfsha.moosefs.takeover.lost;

import java.util.Optional;

/**
 * Describes, for the operator, a changelog entry that was lost because it never became part of the committed history.
 *
 * @param version the metadata version to which the entry applied
 * @param seconds the entry's timestamp in seconds since 1970; 0 if unknown
 * @param operation the operation name, such as {@code CREATE}; empty if it cannot be parsed
 * @param path the affected path, from the root of the file system, with every byte of its names; empty if unknown
 * @param target the new path of a MOVE or LINK; empty if unknown
 * @param description a one-line description
 */
public record LostChange(
        long version,
        long seconds,
        String operation,
        Optional<String> path,
        Optional<String> target,
        String description) {
    /** Returns a placeholder for an entry that is not in any changelog. */
    public static LostChange unknown(long version) {
        return new LostChange(
                version,
                0,
                "",
                Optional.empty(),
                Optional.empty(),
                "unknown operation: mfsmaster could not write it to the "
                        + "changelog, for example because the disk was full");
    }

    /** Returns a placeholder for an entry that is not described because the report has reached its size limit. */
    public static LostChange omitted(long version) {
        return new LostChange(
                version,
                0,
                "",
                Optional.empty(),
                Optional.empty(),
                "not described, because the report is too large; more entries than listed may have been lost");
    }

    /** Returns the description prefixed with the entry's version. */
    public String format() {
        return "entry " + version + ": " + description;
    }
}

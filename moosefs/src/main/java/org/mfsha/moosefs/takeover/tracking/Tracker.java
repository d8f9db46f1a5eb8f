package org.mfsha.moosefs.takeover.tracking;

import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;

/**
 * Tracks one aspect of the master's state through the changelog, as input for the takeover entries. An entry that
 * mfsmaster rejects would abort its replay in the middle of a takeover, so a tracker that is uncertain must not produce
 * any. Not thread-safe.
 */
public interface Tracker {
    /**
     * Processes the next entry, whose operation is recognized. An implementation switches on the effects that the
     * operation declares, and not on the operation itself. The switch has no default, so that the compiler reports an
     * effect that is not handled.
     *
     * @throws MetadataException if its arguments or result cannot be parsed; {@link #acceptUnknown} is then called for
     *     the same entry
     */
    void accept(ParsedEntry entry) throws MetadataException;

    /** Processes the next entry, whose effect is unknown. */
    void acceptUnknown(ChangelogEntry entry);
}

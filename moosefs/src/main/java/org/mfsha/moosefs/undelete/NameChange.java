package org.mfsha.moosefs.undelete;

import java.util.Optional;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;

/**
 * The change of one name by a changelog entry (filesystem.c, 3.0.117 and 4.59.2).
 *
 * @param escapedName as in the entry
 * @param inode the inode that the name has received or lost
 */
record NameChange(Kind kind, long version, long seconds, long directory, String escapedName, long inode) {
    /** The effect on the name. */
    enum Kind {
        ADDED,
        /** Added by an earlier undeletion. */
        RESTORED,
        REMOVED,
        RENAMED
    }

    /** Returns the change that an entry has made, if any. */
    static Optional<NameChange> of(ChangelogEntry unparsed) throws MetadataException {
        if (unparsed.operation().isEmpty()) {
            return Optional.empty();
        }
        return switch (unparsed.operation().get().onFiles()) {
            case CREATE -> {
                ParsedEntry entry = ParsedEntry.parse(unparsed);
                yield withResult(TreeReplay.createsUnfinished(entry) ? Kind.RESTORED : Kind.ADDED, entry);
            }
            case SYMLINK -> withResult(Kind.ADDED, ParsedEntry.parse(unparsed));
            case UNLINK -> withResult(Kind.REMOVED, ParsedEntry.parse(unparsed));
            case MOVE -> withResult(Kind.RENAMED, ParsedEntry.parse(unparsed));
            case LINK -> withInodeFirst(Kind.ADDED, ParsedEntry.parse(unparsed));
            case RESTORE -> // UNDEL does not log the name.
                unparsed.operation().get() == ChangelogOperation.TRASH_RECOVER
                        ? withInodeFirst(Kind.RESTORED, ParsedEntry.parse(unparsed))
                        : Optional.empty();
            case NONE, SNAPSHOT, APPEND, PURGE, FREE_INODES -> Optional.empty();
        };
    }

    private static Optional<NameChange> withResult(Kind kind, ParsedEntry entry) throws MetadataException {
        return at(kind, entry, 0, entry.numericResult());
    }

    private static Optional<NameChange> withInodeFirst(Kind kind, ParsedEntry entry) throws MetadataException {
        return at(kind, entry, 1, entry.number(0));
    }

    private static Optional<NameChange> at(Kind kind, ParsedEntry entry, int index, long inode)
            throws MetadataException {
        String name = entry.arguments().get(index + 1);
        return Optional.of(
                new NameChange(kind, entry.version(), entry.timestampSeconds(), entry.number(index), name, inode));
    }
}

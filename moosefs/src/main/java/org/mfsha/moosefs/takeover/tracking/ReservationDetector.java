package org.mfsha.moosefs.takeover.tracking;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.mfsha.moosefs.files.ChangelogOperation.OnFiles;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;

/**
 * Recognizes the entries with which an earlier takeover has reserved inode numbers ({@code InodeReservation}). Most of
 * them are SNAPSHOT entries. Unlike a client's snapshot, they share no chunk and change no existing file. Not
 * thread-safe.
 *
 * <p>A client can choose any name, so the detector relies only on what the entries do. A reservation starts with the
 * creation of a directory in the root. It continues as long as each entry only creates, copies or removes objects
 * within that directory. These objects cannot have chunks, because a write, a link or a rename ends the reservation. A
 * client that imitates a reservation therefore does no harm.
 *
 * <p>The layouts of the entries are those of filesystem.c, 3.0.117 to 4.59.2.
 */
public final class ReservationDetector {
    private static final long ROOT = 1;

    /** TYPE_DIRECTORY (MFSCommunication.h). */
    private static final String DIRECTORY = "2";

    /** Limits the size of {@link #inodes} if a client imitates a reservation. A real one needs 69. */
    private static final int MAX_INODES = 128;

    /**
     * The result of a SNAPSHOT has six numbers: the XOR of the inode numbers, four counts of objects that are not new,
     * and the count of new objects.
     */
    private static final int NEW_OBJECTS_INDEX = 5;

    private static final List<Long> NO_OTHER_OBJECTS = List.of(0L, 0L, 0L, 0L);

    /** The reservation's directory, and those objects in it whose numbers the entries show. */
    private final Set<Long> inodes = new HashSet<>();

    private String directoryName = "";

    /** The version of the only entry that can continue the reservation. */
    private long nextVersion = -1;

    /**
     * Processes the next entry, and returns whether it belongs to a reservation. The caller may omit an entry, such as
     * an unrecognized one. That ends the reservation.
     *
     * @throws MetadataException if the entry's arguments or result cannot be parsed
     */
    public boolean accept(ParsedEntry entry) throws MetadataException {
        boolean belongs = (entry.version() == nextVersion && continuesWith(entry)) || startsWith(entry);
        nextVersion = belongs && inodes.size() < MAX_INODES ? entry.version() + 1 : -1;
        return belongs;
    }

    private boolean startsWith(ParsedEntry entry) throws MetadataException {
        if (entry.operation().onFiles() != OnFiles.CREATE || entry.number(0) != ROOT || !has(entry, 2, DIRECTORY)) {
            return false;
        }
        inodes.clear();
        inodes.add(entry.numericResult());
        directoryName = entry.arguments().get(1);
        return true;
    }

    private boolean continuesWith(ParsedEntry entry) throws MetadataException {
        return switch (entry.operation().onFiles()) {
            case CREATE -> inodes.contains(entry.number(0)) && inodes.add(entry.numericResult());
            case UNLINK -> removesOwnObject(entry, 0);
            case SNAPSHOT -> entry.number(0) == 0 ? removesOwnObject(entry, 1) : acceptCopy(entry);
            case NONE, SYMLINK, LINK, MOVE, APPEND, RESTORE, PURGE, FREE_INODES -> false;
        };
    }

    /** @param index the position of the argument with the parent directory, which is followed by the name */
    private boolean removesOwnObject(ParsedEntry entry, int index) throws MetadataException {
        long parent = entry.number(index);
        return inodes.contains(parent) || (parent == ROOT && has(entry, index + 1, directoryName));
    }

    /** Returns whether a snapshot stays within the reservation, and creates only new objects. */
    private boolean acceptCopy(ParsedEntry entry) throws MetadataException {
        List<Long> result = entry.numericResults();
        if (!inodes.contains(entry.number(0))
                || !inodes.contains(entry.number(1))
                || result.size() != NEW_OBJECTS_INDEX + 1
                || !result.subList(1, NEW_OBJECTS_INDEX).equals(NO_OTHER_OBJECTS)) {
            return false;
        }
        if (result.get(NEW_OBJECTS_INDEX) == 1) {
            inodes.add(result.getFirst()); // The XOR of a single number is that number.
        }
        return true;
    }

    private static boolean has(ParsedEntry entry, int index, String argument) {
        return entry.arguments().size() > index && entry.arguments().get(index).equals(argument);
    }
}

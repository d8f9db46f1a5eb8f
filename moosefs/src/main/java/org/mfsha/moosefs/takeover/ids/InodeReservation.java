package org.mfsha.moosefs.takeover.ids;

import static org.mfsha.moosefs.files.ChangelogOperation.CREATE;
import static org.mfsha.moosefs.files.ChangelogOperation.SNAPSHOT;
import static org.mfsha.moosefs.files.ChangelogOperation.UNLINK;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.tracking.ReservationDetector;

/**
 * Generates changelog operations that allocate the lowest free inode numbers and delete them again. mfsmaster reuses
 * the number of a deleted inode only after INODE_REUSE_DELAY, and not while a mount reports it as open (filesystem.c,
 * fs_univ_freeinodes, 3.0.117 to 4.59.2).
 *
 * <p>The operations repeatedly copy and remove one small tree of named pipes, so that mfsmaster needs memory only for
 * its list of deleted inodes. Patterns can protect a created object from removal, but do not apply to copies, and the
 * replay of UNLINK ignores the protection (fs_univ_create and fs_univ_unlink, 4.59.2).
 *
 * <p>{@link ReservationDetector} must recognize every operation, or the next takeover takes it for a client's.
 */
public final class InodeReservation {
    /**
     * The prefix of the name of a temporary directory in the root. The first entry of a reservation creates that
     * directory, and the last one removes it.
     */
    public static final String NAME_PREFIX = ".mfsha-";

    private static final int BRANCH_INODES = 64;

    /** Keeps the largest reservation within {@link TakeoverEntries#INODE_RESERVATION_ENTRIES}. */
    private static final int MAX_BRANCHES = 256;

    /** SNAPSHOT_MODE_CPLIKE_ATTR (MFSCommunication.h), which does not copy the protection, as root. */
    private static final String COPY = "2,0,0,[0],0";

    /** SNAPSHOT_MODE_DELETE and SNAPSHOT_MODE_FORCE_REMOVAL, as root. */
    private static final String REMOVAL = "132,0,0,[0],0";

    private static final String DIRECTORY = "2,448,0,0,0,0";
    private static final String PIPE = "4,384,0,0,0,0";

    private final InodeBitmap.Cursor free;
    private final List<String> operations = new ArrayList<>();
    private final List<String> unlinks = new ArrayList<>();

    private InodeReservation(InodeBitmap.Cursor free) {
        this.free = free;
    }

    /** Returns operations that reserve at least {@code count} numbers, which must be positive. */
    static List<String> operations(InodeBitmap.Cursor free, long count) {
        return new InodeReservation(free).generate(count);
    }

    private List<String> generate(long count) {
        String name = NAME_PREFIX + UUID.randomUUID();
        long top = unlinkLater(FreeInodeTracker.ROOT, name, create(FreeInodeTracker.ROOT, name, DIRECTORY));
        long pipe = create(top, "pipe", PIPE);
        long empty = create(top, "empty", DIRECTORY);
        long branch = unlinkLater(top, "branch", copy(empty, top, "branch", 1));
        long tree = unlinkLater(top, "tree", copy(empty, top, "tree", 1));
        long work = unlinkLater(top, "work", copy(empty, top, "work", 1));
        long checksum = 0;
        for (int i = 1; i < BRANCH_INODES; i++) {
            checksum ^= copy(pipe, branch, Integer.toString(i), 1);
        }
        long branches = Math.min(MAX_BRANCHES, Math.ceilDiv(count, 2 * BRANCH_INODES));
        for (int i = 0; i < branches; i++) {
            checksum ^= copy(branch, tree, Integer.toString(i), BRANCH_INODES);
        }
        long treeInodes = 1 + branches * BRANCH_INODES;
        long reserved = treeInodes;
        do {
            remove(work, "copy", copy(tree, work, "copy", treeInodes), treeInodes);
            reserved += treeInodes;
        } while (reserved < count);
        // A pattern can mark these two as parts of a snapshot, which would change the result of the removal.
        operations.add(unlink(top, "pipe", pipe));
        operations.add(unlink(top, "empty", empty));
        // A directory that has been modified no longer counts as part of a snapshot, and remains (fsnodes_link).
        remove(FreeInodeTracker.ROOT, name, checksum, BRANCH_INODES - 1 + branches * BRANCH_INODES);
        operations.addAll(unlinks.reversed());
        return operations;
    }

    private long create(long parent, String name, String attributes) {
        long inode = free.take(1);
        operations.add(CREATE.format(parent, name, attributes) + ":" + inode);
        return inode;
    }

    private long unlinkLater(long parent, String name, long inode) {
        unlinks.add(unlink(parent, name, inode));
        return inode;
    }

    private static String unlink(long parent, String name, long inode) {
        return UNLINK.format(parent, name) + ":" + inode;
    }

    /** Returns the XOR of the new inode numbers. */
    private long copy(long source, long parent, String name, long inodes) {
        long checksum = free.take(inodes);
        operations.add(SNAPSHOT.format(source, parent, name, COPY) + ":" + checksum + ",0,0,0,0," + inodes);
        return checksum;
    }

    private void remove(long parent, String name, long checksum, long inodes) {
        operations.add(SNAPSHOT.format(0, parent, name, REMOVAL) + ":" + checksum + "," + inodes + ",0,0,0,0");
    }
}

package org.mfsha.moosefs.takeover;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongPredicate;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ParsedEntry;

/**
 * Tracks the free inode numbers, and reserves those that a failed master may already have assigned. Not thread-safe.
 *
 * <p>A new file gets the lowest free number (filesystem.c, fsnodes_get_next_id). The first file created on a new master
 * would therefore get the number of the first file whose creation was lost, and a client that still has the lost file
 * open would read and write the new one. To prevent this, the takeover entries assign the numbers to copies of a named
 * pipe in a directory with an unpredictable name, and delete them immediately. The number of a deleted inode is not
 * reused for INODE_REUSE_DELAY, one day by default.
 *
 * <p>An entry that creates an inode includes its number, and replaying a wrong number is fatal. Nothing is reserved
 * unless the free numbers are known with certainty, which is not the case:
 *
 * <ul>
 *   <li>after a SNAPSHOT, UNDEL or TRASH_RECOVER entry, which does not list the inodes that it creates, until the next
 *       creation shows where the free numbers start;
 *   <li>after an entry that contradicts the tracked state;
 *   <li>after an unrecognized entry, which may allocate or free any number.
 * </ul>
 *
 * <p>Nothing is reserved either if a MooseFS 4 pattern protects new files from deletion, because only mfsmaster can
 * determine whether the pattern matches the temporary files.
 */
final class FreeInodeTracker implements Tracker {
    /**
     * The number of copies made of the pipe, and then of the directory that holds those copies. The total exceeds the
     * number of inodes that a master creates in the interval that can be lost.
     */
    private static final int COPIES = 31;

    private static final int ROOT = 1; // MFSCommunication.h, MFS_ROOT_ID; every file system has it

    private static final String AS_ROOT = ",0,0,0,[0],0):";

    /** SNAPSHOT_MODE_DELETE and SNAPSHOT_MODE_FORCE_REMOVAL (MFSCommunication.h). */
    private static final String REMOVAL = ",132,0,0,[0],0):";

    /**
     * Positions in a SNAPSHOT result (filesystem.c, fs_univ_snapshot) of the counts of existing objects and of new
     * objects.
     */
    private static final int EXISTING_COUNT_INDEX = 3;

    private static final int NEW_COUNT_INDEX = 5;

    /** EATTR_UNDELETABLE, EATTR_APPENDONLY and EATTR_IMMUTABLE (MFSCommunication.h, 4.59.2). */
    private static final long PROTECTED = 0xE0;

    /**
     * The position of the PATADD argument that holds the attributes for new files (patterns.c, patterns_univ_add,
     * 4.59.2).
     */
    private static final int ATTRIBUTES_INDEX = 7;

    /** Limits the bitmap, which has one bit per inode, to 50 MB. */
    private static final long MAX_INODE = 400_000_000;

    private final MetadataFile checkpoint;
    private final LongPredicate isOpen;
    private final String directory = ".mfsha-" + UUID.randomUUID();
    private Optional<BitSet> allocated;
    private int lowestFree;
    private boolean hasUntrackedAllocations;
    private long freeRecordsConsumed;

    private FreeInodeTracker(MetadataFile checkpoint, LongPredicate isOpen, Optional<BitSet> allocated) {
        this.checkpoint = checkpoint;
        this.isOpen = isOpen;
        this.allocated = allocated;
        this.lowestFree = allocated.map(bitmap -> bitmap.nextClearBit(0)).orElse(0);
    }

    /**
     * Creates a tracker from a checkpoint. Reads the sections NODE, FREE and PATT once; parts of FREE are read again
     * later.
     *
     * @param isOpen tests whether any session has an inode open as of the entry being processed
     */
    static FreeInodeTracker from(MetadataFile checkpoint, LongPredicate isOpen, TolerantReader reader)
            throws IOException {
        return new FreeInodeTracker(checkpoint, isOpen, readAllocated(checkpoint, reader));
    }

    /**
     * Returns the unavailable numbers: those of existing and of recently deleted inodes. Returns empty if they cannot
     * be determined, if the bitmap would be too large, or if a pattern protects new files from deletion.
     */
    private static Optional<BitSet> readAllocated(MetadataFile checkpoint, TolerantReader reader) throws IOException {
        BitSet allocated = new BitSet();
        allocated.set(0); // fsnodes_init_freebitmask
        long[] maxInode = {0};
        boolean readable = reader.read(checkpoint, "NODE", (record, isHeader) -> {
            maxInode[0] = Math.max(maxInode[0], record.value(isHeader ? "maximum inode" : "inode"));
            if (!isHeader && maxInode[0] <= MAX_INODE) {
                allocated.set((int) record.value("inode"));
            }
            return maxInode[0] <= MAX_INODE;
        });
        readable &= reader.read(checkpoint, "FREE", record -> {
            maxInode[0] = Math.max(maxInode[0], record.value("free inode"));
            if (maxInode[0] <= MAX_INODE) {
                allocated.set((int) record.value("free inode"));
            }
        });
        boolean[] isProtected = {false};
        readable &= reader.read(
                checkpoint, "PATT", record -> isProtected[0] |= (record.value("attributes set") & PROTECTED) != 0);
        return readable && maxInode[0] <= MAX_INODE && allocated.get(ROOT) && !isProtected[0]
                ? Optional.of(allocated)
                : Optional.empty();
    }

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        if (allocated.isPresent()) {
            switch (entry.operation()) {
                case "CREATE", "SYMLINK" -> onCreate(allocated.get(), entry.numericResult());
                case "SNAPSHOT" -> onSnapshot(allocated.get(), entry.numericResults());
                case "UNDEL", "TRASH_RECOVER" ->
                    hasUntrackedAllocations = true; // May create directories on the file's path.
                case "FREEINODES" -> onFreeInodes(allocated.get(), entry);
                case "PATADD" -> {
                    if ((entry.number(ATTRIBUTES_INDEX) & PROTECTED) != 0) {
                        stopTracking();
                    }
                }
                default -> {
                    // Neither allocates nor frees an inode.
                }
            }
        }
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        stopTracking();
    }

    private void onCreate(BitSet bitmap, long inode) {
        if (hasUntrackedAllocations && inode >= lowestFree && inode < Integer.MAX_VALUE) {
            bitmap.set(lowestFree, (int) inode);
            hasUntrackedAllocations = false;
            lowestFree = bitmap.nextClearBit(lowestFree);
        }
        if (inode == lowestFree) {
            allocate(bitmap, 1);
        } else {
            stopTracking();
        }
    }

    private void onSnapshot(BitSet bitmap, List<Long> results) {
        boolean hasCounts = results.size() > NEW_COUNT_INDEX;
        if (hasCounts && results.get(EXISTING_COUNT_INDEX) == 0) {
            allocate(bitmap, results.get(NEW_COUNT_INDEX));
        } else {
            hasUntrackedAllocations = true; // Existing objects may have been replaced.
        }
    }

    private void allocate(BitSet bitmap, long count) {
        for (long i = 0; i < count; i++) {
            bitmap.set(lowestFree);
            lowestFree = bitmap.nextClearBit(lowestFree);
        }
    }

    /**
     * Applies {@code FREEINODES(delay):freed count,count kept because still open,XOR of all their numbers}
     * (filesystem.c, fs_univ_freeinodes).
     */
    private void onFreeInodes(BitSet bitmap, ParsedEntry entry) throws MetadataException {
        List<Long> results = entry.numericResults();
        if (hasUntrackedAllocations || entry.arguments().isEmpty() || results.size() < 3) {
            stopTracking();
            return;
        }
        long before = entry.timestampSeconds() - entry.number(0);
        List<Long> due = dueBefore(before);
        long open = due.stream().filter(removed -> isOpen.test(removed)).count();
        long checksum = due.stream().mapToLong(Long::longValue).reduce(0, (a, b) -> a ^ b);
        if (!results.equals(List.of(due.size() - open, open, checksum))) {
            stopTracking();
            return;
        }
        freeRecordsConsumed += due.size();
        due.stream().filter(removed -> !isOpen.test(removed)).forEach(removed -> {
            bitmap.clear(removed.intValue());
            lowestFree = Math.min(lowestFree, removed.intValue());
        });
    }

    private List<Long> dueBefore(long seconds) {
        List<Long> due = new ArrayList<>();
        long[] recordsSeen = {0};
        try {
            boolean readable = new TolerantReader().read(checkpoint, "FREE", (record, isHeader) -> {
                if (isHeader || recordsSeen[0]++ < freeRecordsConsumed) {
                    return true;
                }
                return record.value("free since") < seconds && due.add(record.value("free inode"));
            });
            return readable ? due : List.of();
        } catch (IOException _) {
            return List.of(); // The checkpoint is unreadable, so the result will not match the entry.
        }
    }

    private void stopTracking() {
        allocated = Optional.empty();
    }

    /**
     * Returns the entries that reserve inode numbers, or an empty list if the free numbers are not known with
     * certainty.
     */
    List<String> reservationEntries(long seconds) {
        if (allocated.isEmpty() || hasUntrackedAllocations) {
            return List.of();
        }
        FreeInodeSequence numbers = new FreeInodeSequence(allocated.get(), lowestFree);
        long top = numbers.next();
        long pipe = numbers.next();
        long copies = numbers.next();
        List<String> operations = new ArrayList<>();
        operations.add("CREATE(1," + directory + ",2,448,0,0,0,0):" + top);
        operations.add("CREATE(" + top + ",pipe,4,384,0,0,0,0):" + pipe);
        operations.add("CREATE(" + top + ",copies,2,448,0,0,0,0):" + copies);
        long checksum = 0;
        for (int i = 0; i < COPIES; i++) {
            long copy = numbers.nextChecksum(1);
            operations.add("SNAPSHOT(" + pipe + "," + copies + "," + i + AS_ROOT + copy + ",0,0,0,0,1");
            checksum ^= copy;
        }
        for (int i = 0; i < COPIES; i++) {
            long copy = numbers.nextChecksum(COPIES + 1);
            operations.add("SNAPSHOT(" + copies + "," + top + "," + i + AS_ROOT + copy + ",0,0,0,0," + (COPIES + 1));
            checksum ^= copy;
        }
        operations.add(
                "SNAPSHOT(0,1," + directory + REMOVAL + checksum + "," + (COPIES + COPIES * (COPIES + 1)) + ",0,0,0,0");
        operations.add("UNLINK(" + top + ",copies):" + copies);
        operations.add("UNLINK(" + top + ",pipe):" + pipe);
        operations.add("UNLINK(1," + directory + "):" + top);
        return operations.stream().map(operation -> seconds + "|" + operation).toList();
    }

    /** Iterates over the free inode numbers in ascending order. */
    private static final class FreeInodeSequence {
        private final BitSet allocated;
        private int next;

        FreeInodeSequence(BitSet allocated, int first) {
            this.allocated = allocated;
            this.next = first;
        }

        long next() {
            long number = next;
            next = allocated.nextClearBit(next + 1);
            return number;
        }

        /** Consumes the given count of numbers and returns their XOR, as it appears in a SNAPSHOT result. */
        long nextChecksum(int count) {
            long checksum = 0;
            for (int i = 0; i < count; i++) {
                checksum ^= next();
            }
            return checksum;
        }
    }
}

package org.mfsha.moosefs.takeover.ids;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.MetadataFile.Section;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.takeover.tracking.Tracker;

/**
 * Tracks the free inode numbers, and reserves those that a failed master may already have assigned. Uses a constant
 * amount of heap. Not thread-safe.
 *
 * <p>A new file gets the lowest free number (filesystem.c, fsnodes_get_next_id). The first file created on a new master
 * would therefore get the number of the first file whose creation was lost, and a client that still has the lost file
 * open would read and write the new one. An {@link InodeReservation} prevents this.
 *
 * <p>An entry that creates an inode includes its number, and replaying a wrong number is fatal. The free numbers must
 * therefore be known exactly. Every creation proves that all lower numbers are allocated, which ends the uncertainty
 * after an entry that does not list the numbers that it allocates or frees.
 */
public final class FreeInodeTracker implements Tracker, AutoCloseable {
    static final int ROOT = 1; // MFSCommunication.h, MFS_ROOT_ID; every file system has it

    /** mfsmount uses the numbers from here on for its special files (mfs_fuse.c, MIN_SPECIAL_INODE), less a margin. */
    static final long MAX_INODE = 0x7F00_0000;

    /** Positions of the counts in a SNAPSHOT result (filesystem.c, fs_univ_snapshot). */
    static final int NEW_COUNT_INDEX = 5;

    private static final int REMOVED_COUNT_INDEX = 1;

    private static final long MIN_RESERVED = 1_000;

    /** Limits the time and the memory that one takeover costs. */
    private static final long MAX_RESERVED = 4_000_000;

    /** Keeps an endless series of takeovers from exhausting mfsmaster's memory, at 16 bytes for each deleted inode. */
    private static final long MAX_DELETED = 128_000_000;

    private static final long EXACT = -1;
    private static final long NEVER = Long.MAX_VALUE;

    private final MetadataFile checkpoint;
    private final Consumer<LongConsumer> openInodes;

    /** The numbers of existing and of recently deleted inodes. */
    private final InodeBitmap allocated = new InodeBitmap();

    /** No lower number is free. */
    private long searchFrom = ROOT;

    private long highest;

    /** {@link #allocated} is exact again when a number above this one is created. */
    private long uncertainUpTo = EXACT;

    private boolean hasUnlistedAllocations;
    private boolean readable;
    private boolean followsFreeList = true;
    private long freeRecordsConsumed;

    /** An upper bound, because the changelog does not show whether an UNLINK deletes an inode. */
    private long existing;

    /** A lower bound for the deleted inodes whose numbers are not free yet. */
    private long deleted;

    private FreeInodeTracker(MetadataFile checkpoint, Consumer<LongConsumer> openInodes) {
        this.checkpoint = checkpoint;
        this.openInodes = openInodes;
    }

    /**
     * Creates a tracker from a checkpoint. Reads the sections NODE and FREE; FREE is read again later.
     *
     * @param openInodes lists the inodes that any session has open as of the entry being processed
     */
    public static FreeInodeTracker from(
            MetadataFile checkpoint, Consumer<LongConsumer> openInodes, TolerantReader reader) throws IOException {
        var tracker = new FreeInodeTracker(checkpoint, openInodes);
        try {
            tracker.load(reader);
            return tracker;
        } catch (IOException e) {
            tracker.close();
            throw e;
        }
    }

    private void load(TolerantReader reader) throws IOException {
        readable = reader.read(checkpoint, "NODE", record -> {
            add(record.value("inode"));
            existing++;
        });
        readable &= reader.read(checkpoint, "FREE", record -> {
            add(record.value("free inode"));
            deleted++;
        });
        readable &= allocated.contains(ROOT);
        uncertainUpTo = readable ? EXACT : NEVER;
        searchFrom = allocated.absentFrom(searchFrom).take(1);
    }

    private void add(long inode) {
        allocated.add(inode);
        highest = Math.max(highest, inode);
    }

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        if (uncertainUpTo != NEVER) {
            switch (entry.operation().onFiles()) {
                case CREATE, SYMLINK -> onCreate(entry.numericResult());
                case SNAPSHOT -> onSnapshot(entry.numericResults());
                case RESTORE -> onUnlistedAllocations(); // May create directories on the file's path.
                case FREE_INODES -> onFreeInodes(entry);
                case NONE, LINK, UNLINK, MOVE, APPEND, PURGE -> {
                    // Neither allocates nor frees an inode.
                }
            }
        }
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        becomeUncertain(NEVER);
    }

    private void becomeUncertain(long upTo) {
        uncertainUpTo = Math.max(uncertainUpTo, upTo);
    }

    private void onUnlistedAllocations() {
        hasUnlistedAllocations = true;
        becomeUncertain(0);
    }

    private void onCreate(long inode) {
        existing++;
        if (inode <= uncertainUpTo) {
            return;
        }
        boolean contradicts = isExact()
                ? inode != allocated.absentFrom(searchFrom).take(1)
                : inode < searchFrom || allocated.contains(inode);
        if (contradicts) {
            becomeUncertain(NEVER);
        } else {
            uncertainUpTo = EXACT;
            hasUnlistedAllocations = false;
            allocateBelow(Math.min(inode, MAX_INODE) + 1);
        }
    }

    private void allocateBelow(long end) {
        if (end > MAX_INODE) {
            becomeUncertain(NEVER);
            return;
        }
        allocated.addAll(searchFrom, end);
        searchFrom = end;
        highest = Math.max(highest, end - 1);
    }

    private void onSnapshot(List<Long> results) {
        if (results.size() <= NEW_COUNT_INDEX) {
            onUnlistedAllocations();
            return;
        }
        existing += results.get(NEW_COUNT_INDEX) - results.get(REMOVED_COUNT_INDEX);
        deleted += results.get(REMOVED_COUNT_INDEX);
        if (isExact() && results.get(ParsedEntry.SNAPSHOT_EXISTING_INDEX) == 0) {
            InodeBitmap.Cursor free = allocated.absentFrom(searchFrom);
            free.take(Math.min(results.get(NEW_COUNT_INDEX), MAX_INODE));
            allocateBelow(free.position());
        } else {
            onUnlistedAllocations(); // Existing objects may have been replaced.
        }
    }

    /**
     * Applies {@code FREEINODES(delay):freed count,count kept because still open,XOR of all their numbers}
     * (filesystem.c, fs_univ_freeinodes).
     */
    private void onFreeInodes(ParsedEntry entry) throws MetadataException {
        List<Long> results = entry.numericResults();
        deleted = Math.max(0, deleted - (results.isEmpty() ? 0 : results.getFirst()));
        boolean anyKept = results.size() > 1 && results.get(1) > 0;
        followsFreeList = followsFreeList
                && !entry.arguments().isEmpty()
                && results.equals(freeDeletedBefore(entry.timestampSeconds() - entry.number(0), anyKept));
        if (!followsFreeList) {
            // Any number may have been freed. After unlisted allocations, not even the highest one is known.
            becomeUncertain(hasUnlistedAllocations ? NEVER : highest);
        } else if (!isExact()) {
            becomeUncertain(highest); // The creation of a freed number proves nothing about higher ones.
        }
    }

    /**
     * Frees the due numbers in the checkpoint's list, and returns the result that the entry should have.
     *
     * @param anyKept false skips the search for open inodes, as mfsmaster's replay does
     */
    private List<Long> freeDeletedBefore(long seconds, boolean anyKept) {
        long freed = 0;
        long kept = 0;
        long checksum = 0;
        try (var open = new InodeBitmap()) {
            if (anyKept) {
                openInodes.accept(inode -> {
                    if (allocated.contains(inode)) { // A client can report any number.
                        open.add(inode);
                    }
                });
            }
            Section all = checkpoint.section("FREE").orElseThrow(() -> new MetadataException("no section FREE"));
            long skipped = Integer.BYTES + freeRecordsConsumed * Long.BYTES; // filesystem.c, fs_storefree
            var rest = new Section(all.name(), all.format(), all.offset() + skipped, all.lengthBytes() - skipped);
            try (var in = new DataInputStream(new BufferedInputStream(checkpoint.open(rest)))) {
                while (freed + kept < rest.lengthBytes() / Long.BYTES) {
                    long record = in.readLong();
                    long inode = record >>> Integer.SIZE;
                    if (Integer.toUnsignedLong((int) record) >= seconds) {
                        break;
                    }
                    checksum ^= inode;
                    if (open.contains(inode)) {
                        kept++;
                    } else {
                        freed++;
                        allocated.remove(inode);
                        searchFrom = Math.min(searchFrom, inode);
                    }
                }
            }
        } catch (IOException _) {
            return List.of(-1L); // Matches no entry, so the free numbers count as unknown.
        }
        freeRecordsConsumed += freed + kept;
        return List.of(freed, kept, checksum);
    }

    private boolean isExact() {
        return uncertainUpTo == EXACT;
    }

    /** Returns whether an inode may exist. That is true for recently deleted ones too. */
    public boolean mayExist(long inode) {
        return inode <= MAX_INODE && (!isExact() || allocated.contains(inode));
    }

    /** Returns whether the free numbers are unknown, but could be read from a checkpoint of the current version. */
    public boolean needsCheckpoint() {
        return readable && !isExact();
    }

    /** Returns whether {@link #reservationEntries} covers every creation that the lost entries can contain. */
    public boolean covers(LostTail lost) {
        return isExact() && reservable(lost) >= Math.max(MIN_RESERVED, lost.acknowledgedEntries());
    }

    /** Allows for one inode per entry, and for one snapshot of the whole file system. */
    private long reservable(LostTail lost) {
        long wanted = lost.mayHaveReachedClients() && deleted < MAX_DELETED
                ? Math.min(lost.acknowledgedEntries(), MAX_RESERVED) + Math.clamp(existing, 0, MAX_RESERVED)
                : 0;
        return Math.min(Math.clamp(wanted, MIN_RESERVED, MAX_RESERVED), MAX_INODE - highest);
    }

    /** Returns the entries that reserve inode numbers, or an empty list if the free numbers are not known exactly. */
    public List<String> reservationEntries(long seconds, LostTail lost) {
        if (!isExact() || reservable(lost) <= 0) {
            return List.of();
        }
        return InodeReservation.operations(allocated.absentFrom(searchFrom), reservable(lost)).stream()
                .map(operation -> seconds + "|" + operation)
                .toList();
    }

    @Override
    public void close() {
        becomeUncertain(NEVER);
        allocated.close();
    }
}

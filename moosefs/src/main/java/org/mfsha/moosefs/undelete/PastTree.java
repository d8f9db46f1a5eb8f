package org.mfsha.moosefs.undelete;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.mfsha.moosefs.wire.Inode;

/** Holds a tree as it was before its removal, and the directories that led to it. Its size is limited. */
final class PastTree {
    /** The heap that one entry needs until the end of the restoration, without its name and attributes. */
    private static final int ENTRY_BYTES = 640;

    /** The entries from a child of the root to the top of the tree. */
    final List<PastEntry> path = new ArrayList<>();

    final Map<Integer, String> storageClasses = new HashMap<>();

    private final Map<Long, PastInode> inodes = new HashMap<>();
    private final Map<Place, PastEntry> entries = new HashMap<>();
    private final long maxBytes;
    private long usedBytes;

    /** A name in the directory with an inode number. */
    record Place(long directory, String name) {}

    /** @param maxBytes the heap that the tree and everything derived from it may use */
    PastTree(long maxBytes) {
        this.maxBytes = maxBytes;
        inodes.put(Inode.ROOT, new PastInode(Inode.ROOT));
    }

    /** Returns the inode with a number, or null if it is not part of the tree or its path. */
    @Nullable
    PastInode inode(long number) {
        return inodes.get(number);
    }

    /** Returns the directory with a number, unless it lies outside the tree or above it. */
    Optional<PastInode> directoryInside(long number) {
        return Optional.ofNullable(inodes.get(number))
                .filter(found -> path.stream().noneMatch(entry -> entry.directory.number == number));
    }

    /** Adds a name, and its inode unless that is known. */
    PastEntry add(PastInode directory, String name, long inode) throws UndeleteException {
        reserve(ENTRY_BYTES + 4L * name.length());
        var entry = new PastEntry(directory, name, inodes.computeIfAbsent(inode, PastInode::new));
        entry.inode.entry = entry;
        entry.inode.names++;
        directory.addChild(entry);
        entries.put(new Place(directory.number, name), entry);
        return entry;
    }

    /** Returns the entry that is at a place, and forgets that it is there. */
    Optional<PastEntry> take(Place place) {
        return Optional.ofNullable(entries.remove(place));
    }

    /** Records that an entry has moved to a place, although it is restored at its old one. */
    void follow(PastEntry entry, Place place) {
        entries.put(place, entry);
    }

    /** Records that a new inode has received a number. */
    void reuse(long number) {
        PastInode previous = inodes.remove(number);
        if (previous != null) {
            previous.reused = true;
        }
    }

    /** Accounts for further heap. */
    void reserve(long bytes) throws UndeleteException {
        usedBytes += bytes;
        if (usedBytes > maxBytes) {
            throw new UndeleteException("the tree needs more than " + (maxBytes >> 20)
                    + " MiB of memory; undelete its subdirectories one at a time");
        }
    }
}

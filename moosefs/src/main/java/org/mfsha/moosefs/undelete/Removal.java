package org.mfsha.moosefs.undelete;

import java.util.List;

/**
 * An uninterrupted series of changelog entries that has removed a tree, or entries in it. Immutable.
 *
 * @param firstVersion the version of its first entry
 * @param lastVersion the version of its last entry
 * @param firstSeconds the time of its first entry, in seconds since 1970
 * @param lastSeconds the time of its last entry
 * @param entries the number of names by which the tree has shrunk
 * @param inodes the inode that each name in the tree's path had then
 */
public record Removal(
        long firstVersion, long lastVersion, long firstSeconds, long lastSeconds, long entries, List<Long> inodes) {
    /** Copies the list. */
    public Removal {
        inodes = List.copyOf(inodes);
    }
}

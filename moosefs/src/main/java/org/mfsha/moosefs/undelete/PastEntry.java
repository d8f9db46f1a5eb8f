package org.mfsha.moosefs.undelete;

/** A name in a directory of a {@link PastTree}. */
final class PastEntry {
    /** The reason why a name no longer exists. */
    enum Fate {
        /** The removal has not touched it. */
        KEPT,
        /** The removal has deleted it. */
        REMOVED,
        /** It was renamed, and exists elsewhere. */
        MOVED,
        /** It was renamed or overwritten while the removal ran. Another entry takes its place. */
        SUPERSEDED
    }

    final PastInode directory;
    final String name;
    final PastInode inode;
    Fate fate = Fate.KEPT;

    PastEntry(PastInode directory, String name, PastInode inode) {
        this.directory = directory;
        this.name = name;
        this.inode = inode;
    }

    /** Returns whether this entry, or one below it, was removed. */
    boolean isMissed() {
        return fate == Fate.REMOVED
                || (fate != Fate.SUPERSEDED && !inode.guards().isEmpty());
    }
}

package org.mfsha.moosefs.undelete;

import java.util.List;
import java.util.Map;
import org.mfsha.moosefs.undelete.PastTree.Place;
import org.mfsha.moosefs.wire.Inode;

/**
 * The part of today's file system that concerns a plan.
 *
 * @param ancestors the root, and the leading directories of the destination's parent that exist
 * @param entries the inodes that have the names of removed entries
 * @param permissions those of all these directories, and of the past inodes that still have a name, by number
 * @param pastInodes the inodes that have the numbers of removed ones today, in the trash or not
 * @param canRecover whether mfsmaster can move a file from the trash into a given directory
 */
record Present(
        List<Inode> ancestors,
        Map<Place, Inode> entries,
        Map<Long, Permissions> permissions,
        Map<Long, Inode> pastInodes,
        boolean canRecover) {}

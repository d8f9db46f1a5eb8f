package org.mfsha.moosefs.undelete;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.mfsha.moosefs.takeover.tracking.EscapedName;
import org.mfsha.moosefs.wire.Inode;

/**
 * Finds the removals at a path, from the changes of names in reverse order. Not thread-safe.
 *
 * <p>The changelog does not show which entries stem from one command. A removal therefore begins where the tree was
 * largest: it extends backwards for as long as the tree grows in each second. Temporary files do not make it grow.
 * The times only select what is restored, and the operator can override them.
 */
final class RemovalSearch {
    /** The timestamps of two consecutive entries can differ by this much without a pause. */
    private static final long MAX_GAP_SECONDS = 1;

    /** A takeover can interrupt a removal for this long. */
    private static final long MAX_PAUSE_SECONDS = 10;

    /** Fewer entries before a pause are taken for a separate, deliberate removal. */
    private static final long MIN_ENTRIES_BEFORE_PAUSE = 10;

    /** How far the search continues before the latest removal, if the path is gone. */
    private static final long LOOK_BACK_SECONDS = 3_600;

    /** The same if the path exists. That is MooseFS's default trash time. */
    private static final long LOOK_BACK_IF_PRESENT_SECONDS = 86_400;

    /** Bounds the memory for earlier removals. */
    private static final int MAX_REMEMBERED = 500_000;

    /** Decides which directories lie in the tree that is at the path today. */
    interface PresentTree {
        boolean contains(long directory) throws IOException;
    }

    private final TreePath path;
    private final boolean exists;
    private final PresentTree present;

    /** The inode of the root and of each name in the path, at the time that the search has reached; 0 if absent. */
    private final long[] inodes;

    private final long presentTop;
    private final Set<Long> removedInodes = new HashSet<>();
    private final List<Removal> found = new ArrayList<>(); // The latest first.

    /** The number of found removals that are later than the last undeletion. */
    private int sinceUndeletion = Integer.MAX_VALUE;

    /** The number of found removals up to and including the last one of the path itself. */
    private int sinceGone = Integer.MAX_VALUE;

    private @Nullable Removal current;
    private long shrinkage;

    /** @param presentInodes the inodes of the leading names of the path that exist today */
    RemovalSearch(TreePath path, List<Long> presentInodes, PresentTree present) {
        this.path = path;
        this.present = present;
        this.exists = presentInodes.size() == path.depth();
        this.inodes = new long[path.depth() + 1];
        inodes[0] = Inode.ROOT;
        for (int i = 0; i < presentInodes.size(); i++) {
            inodes[i + 1] = presentInodes.get(i);
        }
        this.presentTop = top();
    }

    private long top() {
        return inodes[path.depth()];
    }

    /**
     * Processes the next earlier change, and returns whether the search needs more.
     *
     * @throws UndeleteException if the path was renamed instead of removed
     */
    boolean accept(NameChange change) throws IOException {
        if (current != null && current.firstSeconds() - change.seconds() > MAX_GAP_SECONDS) {
            endRemoval();
        }
        int depth = depthOf(change);
        if (depth > 0) {
            changePath(depth, change);
        } else if (change.kind() != NameChange.Kind.RENAMED && isInside(change.directory())) {
            count(change);
        }
        if (current != null || found.isEmpty()) {
            return true;
        }
        long lookBack = exists ? LOOK_BACK_IF_PRESENT_SECONDS : LOOK_BACK_SECONDS;
        return found.getFirst().firstSeconds() - change.seconds() <= lookBack
                && removedInodes.size() + found.size() < MAX_REMEMBERED;
    }

    /** Returns the position in the path of the changed name, counted from 1, or 0 if it is not part of the path. */
    private int depthOf(NameChange change) {
        for (int i = 0; i < path.depth() && inodes[i] != 0; i++) {
            if (inodes[i] == change.directory()
                    && EscapedName.exact(change.escapedName())
                            .equals(path.names().get(i))) {
                return i + 1;
            }
        }
        return 0;
    }

    private void changePath(int depth, NameChange change) throws UndeleteException {
        if (change.kind() == NameChange.Kind.RENAMED) {
            if (inodes[depth] == change.inode()) {
                return; // It has returned since.
            }
            if (!exists && current == null && found.isEmpty()) {
                throw new UndeleteException(path.prefix(depth) + " was renamed, not removed. If it was removed"
                        + " afterwards, give the path that it had then, or a time before the renaming with --at");
            }
        }
        endRemoval();
        Arrays.fill(inodes, depth, inodes.length, 0);
        removedInodes.clear();
        if (change.kind() == NameChange.Kind.REMOVED) {
            inodes[depth] = change.inode();
            sinceGone = Math.min(sinceGone, found.size() + 1);
        }
        if (depth == path.depth() && change.kind() != NameChange.Kind.RENAMED) {
            count(change);
        }
    }

    private boolean isInside(long directory) throws IOException {
        return top() != 0
                && (directory == top()
                        || removedInodes.contains(directory)
                        || (top() == presentTop && present.contains(directory)));
    }

    private void count(NameChange change) {
        if (change.kind() != NameChange.Kind.REMOVED) {
            removedInodes.remove(change.inode());
            shrinkage--;
            if (change.kind() == NameChange.Kind.RESTORED) {
                endRemoval();
                sinceUndeletion = found.isEmpty() ? sinceUndeletion : Math.min(sinceUndeletion, found.size());
            }
            return;
        }
        removedInodes.add(change.inode());
        long version = change.version();
        if (current == null) {
            shrinkage = 1;
            List<Long> atPath = Arrays.stream(inodes).skip(1).boxed().toList();
            current = new Removal(version, version, change.seconds(), change.seconds(), 1, atPath);
        } else if (++shrinkage > current.entries()) {
            current = extended(current, version, change.seconds(), shrinkage);
        }
    }

    private static Removal extended(Removal removal, long firstVersion, long firstSeconds, long entries) {
        return new Removal(
                firstVersion, removal.lastVersion(), firstSeconds, removal.lastSeconds(), entries, removal.inodes());
    }

    private void endRemoval() {
        if (current == null) {
            return;
        }
        if (!found.isEmpty()
                && found.size() != sinceUndeletion
                && found.getLast().inodes().equals(current.inodes())
                && found.getLast().firstSeconds() - current.lastSeconds() <= MAX_PAUSE_SECONDS
                && current.entries() >= MIN_ENTRIES_BEFORE_PAUSE) {
            Removal later = found.removeLast();
            current = extended(
                    later, current.firstVersion(), current.firstSeconds(), later.entries() + current.entries());
        }
        found.add(current);
        current = null;
    }

    /**
     * Ends the search, and returns the removal to undo, followed by the others in descending size. That is the largest
     * one that neither an undeletion nor a removal of the path itself has followed, so a repeated command selects the
     * same one.
     *
     * @throws UndeleteException if there is none
     */
    List<Removal> finish() throws UndeleteException {
        endRemoval();
        if (found.isEmpty()) {
            throw new UndeleteException(
                    exists
                            ? path + " exists, and the archive has no removal there. For a file that was replaced, give"
                                    + " an earlier time with --at"
                            : "the archive has no removal of " + path + ". The path must start at the root of MooseFS,"
                                    + " without the mount point");
        }
        Comparator<Removal> largestFirst =
                Comparator.comparingLong(Removal::entries).reversed();
        Removal chosen = found.stream()
                .limit(Math.min(sinceUndeletion, sinceGone))
                .sorted(largestFirst)
                .findFirst()
                .orElseThrow();
        List<Removal> all = new ArrayList<>(List.of(chosen));
        found.stream()
                .filter(other -> !other.equals(chosen))
                .sorted(largestFirst)
                .forEach(all::add);
        return all;
    }
}

package org.mfsha.moosefs.undelete;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.undelete.PastEntry.Fate;
import org.mfsha.moosefs.undelete.PastTree.Place;
import org.mfsha.moosefs.undelete.Step.Action;
import org.mfsha.moosefs.wire.Inode;

/** Decides what becomes of each removed entry. An instance serves one call. */
final class Planner {
    /** No inode has this number. */
    private static final long NO_DIRECTORY = 0;

    private final PastTree tree;
    private final TreeReplay replay;
    private final Present present;

    /** For each inode but a directory, the step that provides it at the destination. */
    private final IdentityHashMap<PastInode, Step> holders = new IdentityHashMap<>();

    private final List<Step> absentFiles = new ArrayList<>();

    Planner(PastTree tree, TreeReplay replay, Present present) {
        this.tree = tree;
        this.replay = replay;
        this.present = present;
    }

    /**
     * Returns the steps level by level, from the top.
     *
     * @param destination the tree's own path, whose missing directories are then restored too, or any other one
     * @throws UndeleteException if the destination is unsuitable
     */
    List<List<Step>> plan(TreePath destination, boolean inPlace) throws UndeleteException {
        int depth = present.ancestors().size() - 1;
        if (!inPlace && depth < destination.depth() - 1) {
            throw new UndeleteException(destination.prefix(depth + 1)
                    + " does not exist or is not a directory; symbolic links are not followed");
        }
        int first = inPlace ? depth : tree.path.size() - 1;
        PastEntry top = tree.path.get(first);
        requireGuards(first, destination.prefix(depth));
        var above = new Step(null, destination.prefix(depth), top.directory);
        above.inode = present.ancestors().getLast();
        List<List<Step>> levels = new ArrayList<>();
        for (var level = List.of(step(above, destination.names().get(depth), top)); !level.isEmpty(); ) {
            levels.add(level);
            List<Step> next = new ArrayList<>();
            level.forEach(directory -> addChildren(directory, next));
            level = next;
        }
        absentFiles.forEach(this::provide);
        return levels;
    }

    /** Checks that the destination keeps out all users whom the directories above the tree have kept out. */
    private void requireGuards(int first, String directory) throws UndeleteException {
        List<Permissions> now =
                present.ancestors().stream().map(this::permissionsOf).toList();
        Permissions top = tree.path.get(first).inode.permissions();
        for (int i = 0; i <= first; i++) {
            for (Permissions guard : tree.path.get(i).directory.guards()) {
                if (guard.isBypassedBy(now, top)) {
                    String guarding = new TreePath(
                                    tree.path.stream().map(entry -> entry.name).toList())
                            .prefix(i);
                    throw new UndeleteException("the directory " + guarding + "/ kept users out who can enter "
                            + directory + "/ today. Restrict that directory, or use --to with a path in one that only"
                            + " root can enter");
                }
            }
        }
    }

    private Permissions permissionsOf(Inode inode) {
        return requireNonNull(present.permissions().get(inode.number()));
    }

    private void addChildren(Step directory, List<Step> level) {
        if (directory.outcome == Outcome.MOVED) {
            return;
        }
        Set<String> names = new HashSet<>();
        for (PastEntry child : directory.past.children()) {
            var skipped = new Step(directory, child.name, child.inode);
            if (!child.isMissed()) {
                if (child.fate == Fate.MOVED) {
                    level.add(skipped.planned(Action.NONE, Outcome.MOVED));
                }
            } else if (directory.outcome.isFailure()) {
                level.add(skipped.planned(Action.NONE, directory.outcome));
            } else if (!names.add(child.name)) {
                level.add(skipped.planned(Action.NONE, Outcome.NAME_IN_USE));
            } else {
                level.add(step(directory, child.name, child));
            }
        }
    }

    private Step step(Step directory, String name, PastEntry entry) {
        PastInode past = entry.inode;
        var step = new Step(directory, name, past);
        var place = new Place(directory.inode == null ? NO_DIRECTORY : directory.inode.number(), name);
        Inode found = present.entries().get(place);
        if (past.type == Inode.Type.UNKNOWN) {
            return step.planned(Action.NONE, Outcome.ARRIVED_LATE);
        }
        if (found == null) {
            if (!past.isDirectory()) {
                absentFiles.add(step);
            }
            return step.planned(Action.CREATE, Outcome.FROM_ARCHIVE);
        }
        if (replay.isUnfinished(found, place, past)) {
            step.inode = found;
            holders.putIfAbsent(past, step);
            return build(step, Action.RESUME);
        }
        if (past.isDirectory() && found.type() == Inode.Type.DIRECTORY) {
            if (past.guards().stream().anyMatch(permissionsOf(found)::admitsMoreThan)) {
                return step.planned(Action.NONE, Outcome.MORE_ACCESSIBLE);
            }
        } else if (!isRestored(found, past)) {
            return step.planned(Action.NONE, Outcome.NAME_IN_USE);
        }
        step.inode = found;
        holders.putIfAbsent(past, step);
        return step;
    }

    /** Returns whether an inode is the past one, or the result of its restoration under this name or another. */
    private boolean isRestored(Inode found, PastInode past) {
        Step holder = holders.get(past);
        if (holder != null && holder.inode != null && holder.inode.number() == found.number()) {
            return true;
        }
        Optional<Inode> survivor = survivor(past);
        if (survivor.isEmpty()) {
            return replay.isBuilt(found, past) && resembles(found, past);
        }
        Inode old = survivor.get();
        return found.number() == old.number()
                || (replay.isBuilt(found, past) && found.length() == old.length() && found.mtime() == old.mtime());
    }

    private static boolean resembles(Inode inode, PastInode past) {
        return inode.type() == past.type
                && inode.uid() == past.uid
                && inode.mtime() == past.mtime
                && (past.type != Inode.Type.FILE || inode.length() == past.lengthOrDevice);
    }

    /** Returns the past inode if it still exists, in the trash or under another name. */
    private Optional<Inode> survivor(PastInode past) {
        return Optional.ofNullable(present.pastInodes().get(past.number))
                .filter(inode -> !past.reused && !past.isDirectory() && inode.type() == past.type)
                .filter(inode -> !replay.mayBeReused(inode, past) || resembles(inode, past));
    }

    /** Plans a missing name of anything but a directory. The names that exist are known by now. */
    private void provide(Step step) {
        Optional<Inode> survivor = survivor(step.past);
        if (survivor.filter(inode -> inode.links() > 0)
                .filter(inode -> permissionsOf(inode).admitsMoreThan(step.past.permissions()))
                .isPresent()) {
            step.planned(Action.NONE, Outcome.MORE_ACCESSIBLE);
            return;
        }
        step.holder = holders.putIfAbsent(step.past, step);
        if (step.holder != null) {
            boolean isLost = step.holder.outcome.isFailure();
            step.planned(isLost ? Action.NONE : Action.LINK, isLost ? step.holder.outcome : Outcome.HARD_LINK);
        } else if (survivor.isPresent() && survivor.get().links() > 0) {
            step.planned(Action.LINK, Outcome.HARD_LINK);
        } else if (survivor.isPresent() && present.canRecover()) {
            step.planned(Action.RECOVER, Outcome.FROM_TRASH).contents = survivor.get();
        } else {
            var _ = build(step, Action.CREATE);
        }
    }

    /** Plans a new inode. A file gets the chunks of the deleted one, which is in the trash or still open. */
    private Step build(Step step, Action action) {
        PastInode past = step.past;
        if (past.type != Inode.Type.FILE) {
            return step.planned(action, Outcome.FROM_ARCHIVE);
        }
        step.contents = survivor(past).orElse(null);
        if (step.contents != null || (step.inode != null && step.inode.length() > 0)) {
            return step.planned(action, Outcome.FROM_TRASH);
        }
        return past.lengthOrDevice == 0
                ? step.planned(action, Outcome.FROM_ARCHIVE)
                : step.planned(Action.NONE, past.trashHours == 0 ? Outcome.NO_TRASH : Outcome.PURGED);
    }
}

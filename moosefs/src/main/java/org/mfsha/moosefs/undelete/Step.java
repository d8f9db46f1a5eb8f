package org.mfsha.moosefs.undelete;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.mfsha.moosefs.wire.Inode;

/** The plan for one entry. {@link Restoration} records the result in it. */
final class Step {
    /** The request that gives the entry its name. */
    enum Action {
        NONE,
        /** Creates a closed inode, which is finished later. */
        CREATE,
        /** Finishes the closed inode of an interrupted run. */
        RESUME,
        /** Moves the inode out of the trash, with all its attributes. */
        RECOVER,
        /** Adds a name to the inode of {@link Step#holder}, or else to the past inode. */
        LINK
    }

    /** The step of the directory; null for the one that stands for the existing directory above the tree. */
    final @Nullable Step parent;

    /** The name at the destination; the whole path if there is no parent. */
    final String name;

    final PastInode past;
    Action action = Action.NONE;
    Outcome outcome = Outcome.PRESENT;
    String detail = "";

    /** The inode that has the name at the destination, once it exists and may be used. */
    @Nullable
    Inode inode;

    /** The deleted file. A new inode shares its chunks. */
    @Nullable
    Inode contents;

    /** The step of another name of the same inode. */
    @Nullable
    Step holder;

    Step(@Nullable Step parent, String name, PastInode past) {
        this.parent = parent;
        this.name = name;
        this.past = past;
    }

    @CanIgnoreReturnValue
    Step planned(Action newAction, Outcome newOutcome) {
        action = newAction;
        outcome = newOutcome;
        return this;
    }

    /** Returns the path at the destination. */
    String path() {
        Deque<String> names = new ArrayDeque<>();
        for (Step each = this; each != null; each = each.parent) {
            names.addFirst(each.name);
        }
        return String.join("/", names);
    }
}

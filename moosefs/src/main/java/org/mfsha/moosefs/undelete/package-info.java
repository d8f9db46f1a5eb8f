/**
 * Brings a removed tree back into a running file system. {@link org.mfsha.moosefs.undelete.Undelete} performs these
 * steps:
 *
 * <ol>
 *   <li>{@code RemovalSearch} reads the changelog backwards, and finds where the removal began and ended.
 *   <li>{@code TreeReader} reads the {@code PastTree} from the metadata as of that beginning.
 *   <li>{@code TreeReplay} applies the later entries to it, which shows which names were removed, and with which
 *       attributes.
 *   <li>{@code Survey} asks mfsmaster what exists today.
 *   <li>{@code Planner} derives a {@code Step} for each entry from both.
 *   <li>{@code Restoration} executes the steps.
 * </ol>
 *
 * <p>{@code RemovalSearch}, {@code TreeReplay}, {@code Planner} and {@code Permissions} make all decisions, and perform
 * no I/O.
 *
 * <p><b>No path is resolved while the tree is built.</b> Every request names its directory by inode number, so a user
 * who renames a directory, or replaces it with a symbolic link, cannot redirect anything. That rules out a mount of the
 * trash: its undeletion follows a path from the root, and creates missing directories with the mode 755 (filesystem.c,
 * fsnodes_undel). MooseFS 4 can move a file from the trash into a given directory. With MooseFS 3, a new file shares
 * the chunks of the one in the trash.
 *
 * <p><b>Everything is created closed.</b> A new inode belongs to root, and has the mode 1000 in octal, which admits
 * no other user. One last request sets its owner, mode and times together. A directory gets it after all its entries.
 *
 * <p><b>The changelog is the journal.</b> An inode that was created with that mode under the same name, and has not
 * been finished since, is left from an interrupted run. The next run continues with it. Nothing else that exists is
 * changed.
 */
package org.mfsha.moosefs.undelete;

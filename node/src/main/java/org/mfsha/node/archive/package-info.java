/**
 * Stores old checkpoints and changelog entries, and restores earlier versions of the metadata from them (point-in-time
 * recovery).
 * <pre>
 * DATA_PATH/archive/epoch-EPOCH-ID/            data written in one epoch, for the metadata with this id
 *     checkpoint-VERSION-TIME-REPLICA.zst       a checkpoint
 *     changelog-FIRST-NEXT-FROM-TO-REPLICA.zst  changelog entries from FIRST to NEXT (exclusive)
 *     lineage                                  the epochs up to and including this one
 * DATA_PATH/archive/NAME-TIME-LABEL/           quarantined: archived and deleted, or compressed and retained
 * DATA_PATH/archive/format                     the format number; see {@code DataFormat}
 * DATA_PATH/archive/unfinished                 the file that is being written or deleted
 * DATA_PATH/archive/lock                       locked by readers to prevent deletion while they read
 * </pre>
 *
 * <p>A file name contains all information about the file: versions, times in seconds since 1970, and the source
 * replica. The contents are protected by the zstd checksum. A file receives its final name only after it has been
 * completely written and fsynced. There is no separate index that could become inconsistent with the files.
 *
 * <p><b>Branches.</b> A changelog entry is identified by its version and the epoch in which it was written
 * ({@link org.mfsha.node.archive.Branch}). The version alone is not sufficient, because two masters that have
 * diverged write different entries with the same versions. Entries that a failed leader had not replicated are
 * therefore archived under that leader's epoch. They can be restored by requesting that epoch, and are never part of
 * another branch.
 *
 * <p>A {@link org.mfsha.node.archive.Catalogue} lists all
 * {@link org.mfsha.node.archive.Segment segments}, whether archived or still in use. A
 * {@link org.mfsha.node.archive.Timeline} selects the segments of one branch and determines which versions can
 * be restored. {@link org.mfsha.node.archive.Restorer} runs an unmodified mfsmaster to build a version, and
 * checks the result against the request.
 *
 * <p><b>Backups.</b> A {@link org.mfsha.node.archive.BackupDirectory} holds a second archive, which {@link
 * org.mfsha.node.archive.ArchiveCopy} extends from a node's catalogue, including the entries that are not archived yet.
 * It is therefore restored like any other archive.
 *
 * <p><b>Restore targets.</b> A version corresponds to the log position that {@code mfsha status} shows: version V is
 * the state in which entry V is the next to be applied. A time T denotes the state immediately before the first entry
 * whose timestamp is later than T. Timestamps are whole seconds from the clock of the leader that wrote the entry. If
 * clocks differed, or a takeover repeated an old entry, a later entry may have an earlier timestamp. Such an entry is
 * not applied, and the restore reports this.
 *
 * <p><b>A time does not denote the last entry up to that time.</b> A takeover appends entries with past timestamps, so
 * such a restore could include the mistake that it is meant to undo.
 */
package org.mfsha.node.archive;

/**
 * Stores old checkpoints and changelog entries, and restores earlier versions of the metadata from them (point-in-time
 * recovery).
 * <pre>
 * DATA_PATH/archive/epoch-EPOCH-ID/            data written in one epoch, for the metadata with this id
 *     checkpoint-VERSION-TIME-REPLICA.zst       a checkpoint
 *     changelog-FIRST-NEXT-FROM-TO-REPLICA.zst  changelog entries from FIRST to NEXT (exclusive)
 *     lineage                                  the epochs up to and including this one
 * DATA_PATH/archive/NAME-TIME-LABEL/           quarantined: archived and deleted, or compressed and retained
 * DATA_PATH/archive/unfinished                 the file that is being written or deleted
 * DATA_PATH/archive/lock                       locked by readers to prevent deletion while they read
 * </pre>
 *
 * <p>A file name contains all information about the file: versions, times in seconds since 1970, and the source
 * replica. The contents are protected by the zstd checksum. A file receives its final name only after it has been
 * completely written and fsynced. There is no separate index that could become inconsistent with the files.
 *
 * <p><b>Branches.</b> A changelog entry is identified by its version and the epoch in which it was written
 * ({@link org.mfsha.agent.backup.archive.Branch}). The version alone is not sufficient, because two masters that have
 * diverged write different entries with the same versions. Entries that a failed leader had not replicated are
 * therefore archived under that leader's epoch. They can be restored by requesting that epoch, and are never part of
 * another branch.
 *
 * <p>A {@link org.mfsha.agent.backup.archive.Catalogue} lists all
 * {@link org.mfsha.agent.backup.archive.Segment segments}, whether archived or still in use. A
 * {@link org.mfsha.agent.backup.archive.Timeline} selects the segments of one branch and determines which versions can
 * be restored. {@link org.mfsha.agent.backup.archive.Restorer} runs an unmodified mfsmaster to build a version, and
 * checks the result against the request.
 *
 * <p><b>Restore targets.</b> A version corresponds to the log position that {@code mfsha status} shows: version V is
 * the state in which entry V is the next to be applied. A time T denotes the state immediately before the first entry
 * whose timestamp is later than T. Timestamps are whole seconds from the clock of the leader that wrote the entry. If
 * clocks differed, or a takeover repeated an old entry, a later entry may have an earlier timestamp. Such an entry is
 * not applied, and the restore reports this.
 *
 * <p><b>Maintenance.</b> The archive is filled and pruned in the background, at the lowest priority and with little
 * memory.
 *
 * <p>{@link org.mfsha.agent.backup.archive.ArchiveService} polls every ten seconds. On a hot standby or the leader, it
 * archives new changelog entries after a configured interval, or earlier if there are many. Once a day it archives a
 * checkpoint: on a standby the one that the replica was built from, on the leader the one saved last. Additional
 * checkpoints are archived only after a gap in the entries, or to free space, because any checkpoint and all entries
 * after it yield the same state, and entries are small.
 *
 * <p>{@code Quarantine} processes quarantined replicas and the leader logs of earlier epochs. It archives any committed
 * data that the archive lacks and then deletes the originals. Data that is not part of the committed history (a replica
 * that failed verification, a failed takeover, another cluster's metadata) is compressed and retained for diagnosis.
 *
 * <p>{@code Retention} selects the files to delete, first by age and then by size. It never selects the newest
 * checkpoint, the entries after it, or lost entries that have not expired. {@code Pruner} deletes the selected files.
 * The size limit is lowered by the amount that the disk lacks for the floor of {@code DiskSpace}.
 *
 * <p>An entry is archived no earlier than one poll after it was first seen, because a standby may receive the first
 * entries of an epoch shortly before it learns of that epoch.
 *
 * <p><b>Not every checkpoint is archived.</b> A node gets a new one each time that it rejoins the cluster. Archiving
 * all of them would fill the disk just when the cluster is unstable.
 *
 * <p><b>A time does not denote the last entry up to that time.</b> A takeover appends entries with past timestamps, so
 * such a restore could include the mistake that it is meant to undo.
 */
package org.mfsha.agent.backup.archive;

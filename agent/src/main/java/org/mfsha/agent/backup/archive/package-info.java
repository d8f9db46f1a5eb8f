/**
 * Fills and prunes the archive ({@link org.mfsha.node.archive}) in the background, at the lowest priority and with
 * little memory.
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
 */
package org.mfsha.agent.backup.archive;

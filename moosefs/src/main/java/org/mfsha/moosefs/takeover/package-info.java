/**
 * Computes the takeover entries: the changelog entries that a standby appends just before it becomes the master.
 *
 * <p>mfsmaster records its start time when its process starts. A standby that has been running for a long time would
 * therefore immediately delete every session that has not reconnected yet. It would also keep chunks locked whose
 * writers never received a reply. In addition, a master that lacks the last entries of its failed predecessor would
 * reassign chunk ids and inode numbers that clients already use. Ordinary changelog entries solve all three problems:
 * {@link org.mfsha.moosefs.takeover.TakeoverEntries} processes every entry of the standby's changelog and computes the
 * entries to append. {@link org.mfsha.moosefs.takeover.lost.LostChangeDescriber} describes, for the operator, the
 * entries that existed only on a failed master.
 *
 * <p>mfsmaster may be newer than mfsha. {@link org.mfsha.moosefs.files.ChangelogOperation} declares the effects of the
 * recognized operations. Each {@code Tracker} documents how it handles others, so that no entry is generated that
 * mfsmaster could reject.
 *
 * <p>The description is based on MooseFS 3.0.117 and also holds for 4.57.5 and 4.59.2 unless noted:
 * mfsmaster/restore.c, sessions.c, openfiles.c, chunks.c.
 */
package org.mfsha.moosefs.takeover;

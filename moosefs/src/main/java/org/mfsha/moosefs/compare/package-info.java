/**
 * Checks whether two metadata files of the same version are equivalent.
 *
 * <p>mfsmaster is deterministic: loading an older checkpoint and replaying the changelog up to version V yields the
 * state that the serving master had at V. The two files are nevertheless not byte-identical. The records of a section
 * are stored in hash chain order, which loading reverses (observed in OPEN; possible in every section that is a hash
 * table). In addition, four fields change without a changelog entry in MooseFS 3:
 *
 * <ul>
 *   <li>SESS, the disconnection time: a reconnecting client resets it to 0 (sessions.c, sessions_attach_session);
 *   <li>SESS, the operation counters, which are statistics (sessions.c, sessions_inc_stats);
 *   <li>FLCK, whether a lock is exclusive: a non-blocking conversion is not logged, in MooseFS 4 either (flocklocks.c,
 *       flock_locks_cmd);
 *   <li>CHNK, the expiry time of a chunk lock: chunk replication sets and clears it (chunks.c,
 *       chunk_undergoal_replicate and chunk_got_replicate_status), and an expired lock is saved as 0.
 * </ul>
 *
 * <p>One kind of record may also differ. A session that its client has closed is not saved (sessions.c,
 * sessions_store), but the changelog entry that deletes it is written up to ten seconds later (sessions_check).
 *
 * <p>Everything else must be equal. {@link org.mfsha.moosefs.compare.MetadataComparison} reads every section of both
 * files record by record in constant memory, and compares sums of hashes, which do not depend on the order. Records are
 * buffered only where the sums differ, in order to describe the difference.
 *
 * <p>{@link org.mfsha.moosefs.layout} defines the contents of the sections. A section is skipped, and reported as
 * skipped, if its layout is unknown and its bytes differ, or if two MooseFS versions wrote it in different layouts.
 * Neither case indicates corruption: mfsmaster always writes all sections that it supports (metadata.c, meta_store).
 *
 * <p>This description is based on MooseFS 3.0.117. The results with 4.59.2 were the same.
 */
package org.mfsha.moosefs.compare;

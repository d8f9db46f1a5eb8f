/**
 * Whether two metadata files of one version mean the same.
 *
 * <p>mfsmaster is deterministic: who loads an older base and applies the changelog up to version V has
 * what the serving master had at V. The two files are still not alike byte for byte. Records of a
 * section stand in the order of hash chains, which loading reverses (seen in OPEN; possible in every
 * section that is a hash table), and four fields change without a line in the changelog of MooseFS 3:
 *
 * <ul>
 *   <li>SESS, the time of disconnection: a client that comes back sets it to 0 (sessions.c,
 *       sessions_attach_session);
 *   <li>SESS, the counters of operations (sessions.c, sessions_inc_stats): statistics;
 *   <li>FLCK, whether a lock is exclusive: a non-blocking conversion is not logged, in MooseFS 4 either (flocklocks.c,
 *       flock_locks_cmd);
 *   <li>CHNK, the time until which a chunk is locked: replication sets and clears it (chunks.c,
 *       chunk_undergoal_replicate and chunk_got_replicate_status), and a time that is over is saved as 0.
 * </ul>
 *
 * <p>And one kind of record: a session that its client closed is not saved (sessions.c,
 * sessions_store), but the line that deletes it comes up to ten seconds later (sessions_check).
 *
 * <p>Everything else must be the same. {@link org.mfsha.moosefs.compare.BaseComparison} reads every
 * section of both files record by record, in constant memory: a sum of hashes does not depend on
 * the order. Only where sums differ are records kept, to say in words what differs.
 *
 * <p>What the sections hold is said in {@link org.mfsha.moosefs.layout}. A section is left out, and that is told, when its
 * layout is not known and its bytes differ, or when two versions of MooseFS wrote it in different layouts: mfsmaster always
 * writes all the sections that it knows (metadata.c, meta_store), so that is no sign of damage.
 *
 * <p>Facts are those of MooseFS 3.0.117; with 4.59.2 the same came out.
 */
package org.mfsha.moosefs.compare;

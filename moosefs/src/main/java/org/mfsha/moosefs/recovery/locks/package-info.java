/**
 * Handles the master's write locks on chunks; see "Chunk locks and snapshots" in docs/internals/recovery.md.
 *
 * <p>The policy calls {@code ChunkLocks}, and other protections query it through {@code LockView}. It has these parts:
 *
 * <ul>
 *   <li>{@code GrantedLocks} mirrors the locks of the new master, so that requests wait for them in the proxy.
 *   <li>{@code InheritedLocks} determines when a lock of the previous master may be taken over or released.
 *   <li>{@code Unlocks} releases those locks.
 *   <li>{@code LateWrites} gets a new lock for a mount that returns after that.
 *   <li>{@code SnapshotReads} repeats the reads that wait in the master for a lock of another file.
 * </ul>
 *
 * <p><b>Write locks stay in force across a takeover, and an absent mount keeps its lock for 81 s.</b> It may still
 * reach the chunkservers, and a snapshot or a new copy would then miss its data. mfsmaster could also delete an
 * unlocked new chunk that is not registered yet ({@code chunk_fileloop_task}).
 */
package org.mfsha.moosefs.recovery.locks;

/**
 * Reserves the inode numbers and chunk IDs that lost entries may have assigned, because clients may still use them.
 * {@code LostTail} is the bound for those entries.
 *
 * <p><b>Inode numbers are reserved with changelog entries.</b> Ending the old sessions would not help, because mfsmount
 * keeps its descriptors. Creating files as a client would depend on the exports. If acknowledged entries may be lost, a
 * takeover fails unless the free numbers are known, because a longer outage is better than overwritten files.
 *
 * <ul>
 *   <li><b>Chunk IDs</b> continue at a value that grows with the wall clock, faster than mfsmaster can assign them
 *       ({@code ChunkIdTracker}).
 *   <li><b>Inode numbers</b> are allocated and deleted again, by changelog entries that repeatedly copy and remove a
 *       tree of named pipes ({@code FreeInodeTracker}). The descriptor of a lost file then gets an error. mfsmaster
 *       reuses such a number only after {@code INODE_REUSE_DELAY}, and not while a mount reports it as open. The number
 *       of reserved inodes has a limit of 4 million. {@code mfsha failover} and {@code force-new-cluster} reserve that
 *       many, and list the mounts to stop.
 *   <li><b>Inode numbers that were about to become free</b> may have been freed and assigned in lost entries. A new
 *       master therefore runs with twice the {@code INODE_REUSE_DELAY}, until that delay has passed once.
 *   <li><b>Session IDs</b> advance if acknowledged entries may be lost ({@code MountTracker}). A mount could otherwise
 *       resume the session of another mount on its host.
 * </ul>
 *
 * <p>If no acknowledged entry is lost, a small reservation is enough. The election proves that, except with
 * {@code SYNCHRONOUS = off}. A leader's agent that shuts down therefore also stores the final position of mfsmaster's
 * changelog, and reports it after its restart ({@code FinalPositionFile}). The evidence counts only if it equals the
 * position from which the new leader continues. There is none after a crash, with a full disk, with external election,
 * or if the previous leader returns after the election.
 *
 * <p>A restore reserves all identifiers that the archive knows, and further inode numbers ({@code IssuedIds}).
 * Chunkserver IDs need no reservation: mfsmaster identifies a chunkserver by its address first, and replaces an ID that
 * a connected server has ({@code csdb.c}).
 */
package org.mfsha.moosefs.takeover.ids;

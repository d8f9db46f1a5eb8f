/**
 * Finds and repairs the chunk copies that have lost writes in a power failure. Has no I/O, clock or threads.
 *
 * <p>A chunkserver confirms a write before the data is on its disk, and an overwrite keeps the chunk's version. After a
 * power failure, its copy can therefore have the current version and old contents (hddspacemgr.c, hdd_write; chunks.c,
 * chunk_univ_multi_modify; 3.0.117 to 4.59.2).
 *
 * <ol>
 *   <li>{@link org.mfsha.moosefs.copies.SuspectCopies} remembers the chunks that were written recently. If the agent's
 *       connection to a chunkserver ends, that chunkserver's copies of them become <em>suspect</em>.
 *   <li>When the chunkserver returns, its registration waits. {@link org.mfsha.moosefs.copies.CopyCheck} compares each
 *       suspect copy with a copy of the same version that is not suspect, and rewrites the blocks that differ.
 * </ol>
 *
 * <p>No version changes, so a copy that has lost nothing stays valid, and nothing is replicated.
 */
package org.mfsha.moosefs.copies;

/**
 * Answers whether all chunks stay readable if any one host is lost. No class has a clock or threads. {@code
 * HostLossJudge} gives the answer, a {@code HostLoss}, from three kinds of evidence:
 *
 * <ol>
 *   <li>mfsmaster counts the chunks by the number of chunkservers that have them ({@code SingleCopies}). These counts
 *       suffice if each host has one chunkserver, or fewer chunkservers than any chunk has copies.
 *   <li>Otherwise, the storage classes must keep mfsmaster from putting too much of a chunk on one host ({@code
 *       PlacementRules}). That covers the chunks that it creates or moves from now on.
 *   <li>The existing chunks may have been placed under other rules, or while chunkservers were absent. A {@code
 *       ChunkCensus} therefore asks mfsmaster where each of them is.
 * </ol>
 *
 * <p>mfsmaster counts and lists a piece from the moment at which it orders its replication (chunks.c, chunk_replicate).
 * The answer can therefore be early by the duration of the last replications.
 */
package org.mfsha.moosefs.placement;

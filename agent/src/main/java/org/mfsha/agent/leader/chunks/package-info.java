/**
 * Protects chunk copies while this node serves. {@link org.mfsha.agent.leader.chunks.ChunkTasks} creates the tasks.
 *
 * <p>{@link org.mfsha.agent.leader.chunks.ChunkMonitor} polls mfsmaster, keeps the
 * {@link org.mfsha.agent.leader.chunks.Placeholders} for absent chunkservers, and starts the chunk jobs.
 * {@link org.mfsha.agent.leader.chunks.CensusTask} locates the chunks if a host has several chunkservers.
 * {@link org.mfsha.agent.leader.chunks.DeferralLoop} and {@link org.mfsha.agent.leader.chunks.DeletionVerifier}
 * handle the deletions of chunks. {@link org.mfsha.agent.leader.chunks.RevertedChunkReporter} finds the files whose
 * outdated copies mfsmaster has declared current.
 */
package org.mfsha.agent.leader.chunks;

/**
 * Tracks chunk locks, and the commands that the previous master has logged but may not have sent to the chunkservers.
 * {@code ChunkOperationCheck} decides which of these operations a takeover undoes. {@code AcceptanceCheck} decides
 * whether a write is lost when mfsmaster discards a version itself.
 *
 * <p><b>The new leader asks the chunkservers about commands that never arrived.</b> The old leader could instead wait
 * for its commands in a switchover, or record them. Neither would help if its network or its agent has failed.
 *
 * <p><b>A standby tracks the version of every chunk, but not which chunks each file has.</b> The latter would need a
 * second implementation of MooseFS's snapshots. It is needed only to undo a duplication, which is rare enough for a
 * search ({@code ChunkHistory}). A version is needed whenever a takeover interrupts a truncation.
 */
package org.mfsha.moosefs.takeover.commands;

/**
 * Tracks chunk locks, and the commands that the previous master has logged but may not have sent to the chunkservers.
 * {@code ChunkOperationCheck} decides which of these operations a takeover undoes. {@code AcceptanceCheck} decides
 * whether a write is lost when mfsmaster discards a version itself.
 */
package org.mfsha.moosefs.takeover.commands;

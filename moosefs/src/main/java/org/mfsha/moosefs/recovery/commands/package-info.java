/**
 * Handles the requests for chunks whose commands may have been lost with the previous master; see "Commands that never
 * arrived" in docs/internals/recovery.md.
 *
 * <p>The policy calls {@code ChunkCommands}. The package {@code takeover.commands} has already decided which operations
 * to undo, because only a standby can be given those entries.
 */
package org.mfsha.moosefs.recovery.commands;

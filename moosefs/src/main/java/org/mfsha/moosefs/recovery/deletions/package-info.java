/**
 * Verifies the deletions that chunkservers were still executing when they reconnected; see "Commands that outlast their
 * master" in docs/internals/recovery.md. No client is involved, so the agent calls {@code DeletionCheck} directly.
 *
 * <p><b>Deletions of chunk copies are recorded before they are sent.</b> Chunkservers do not list their running
 * commands, asking them for every chunk would take minutes, and mfsmaster cannot revoke a deletion.
 *
 * <p><b>mfsha never disconnects a working chunkserver.</b> A second registration would correct deletions that the agent
 * cannot verify. But it could disconnect the only valid copy of a chunk, and mfsmaster would then accept an outdated
 * one. Without the second registration, an unverified deletion has the same risk as in a restart of plain MooseFS.
 */
package org.mfsha.moosefs.recovery.deletions;

/**
 * Maintains the leader log, which is the agent's copy of the entries that the serving mfsmaster writes.
 *
 * <p>{@link org.mfsha.agent.leader.changelog.ChangelogTailer} appends the entries to the
 * {@link org.mfsha.agent.leader.changelog.LeaderLog}, and {@link org.mfsha.agent.leader.changelog.DiskReserve}
 * preallocates disk space for them. {@link org.mfsha.agent.leader.changelog.Salvage} copies the last entries of an
 * mfsmaster that has stopped.
 *
 * <p><b>The leader keeps its own copy of the changelog.</b> mfsmaster renames and deletes its files by the hour. The
 * leader log keeps all entries until the archive has them.
 */
package org.mfsha.agent.leader.changelog;

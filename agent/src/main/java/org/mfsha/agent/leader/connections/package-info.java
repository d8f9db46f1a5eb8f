/**
 * Monitors the connections of mounts and chunkservers to the leader.
 *
 * <p>{@link org.mfsha.agent.leader.connections.ConnectionMonitor} broadcasts the list that the next leader needs, and
 * reports if clients cannot reach this node. {@link org.mfsha.agent.leader.connections.MountMonitor} reports mounts
 * that are absent or refused. {@link org.mfsha.agent.leader.connections.LateAnnouncements} and
 * {@link org.mfsha.agent.leader.connections.ChunkserverWakeup} help absent peers to reconnect.
 * {@link org.mfsha.agent.leader.connections.UnmountedSessions} removes the sessions of mounts that were unmounted just
 * before the takeover.
 */
package org.mfsha.agent.leader.connections;

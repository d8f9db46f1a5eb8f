/**
 * Contains the serving master and the leader's tasks. {@link org.mfsha.agent.leader.ActiveMaster} creates the tasks
 * after a takeover, and drains the clients before a switchover.
 *
 * <p>Each subpackage has one subject:
 *
 * <ul>
 *   <li>{@link org.mfsha.agent.leader.tasks}: the threads and the lifetime of the leader's tasks.
 *   <li>{@link org.mfsha.agent.leader.changelog}: the leader log.
 *   <li>{@link org.mfsha.agent.leader.sync}: synchronous replication.
 *   <li>{@link org.mfsha.agent.leader.health}: the detection of a hung mfsmaster.
 *   <li>{@link org.mfsha.agent.leader.chunks}: the protection of chunk copies.
 *   <li>{@link org.mfsha.agent.leader.connections}: the connections of mounts and chunkservers.
 * </ul>
 */
package org.mfsha.agent.leader;

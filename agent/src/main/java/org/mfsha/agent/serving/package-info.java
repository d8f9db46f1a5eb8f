/**
 * Contains the serving master and the leader's tasks. {@link org.mfsha.agent.serving.ActiveMaster} creates the tasks
 * after a takeover, and drains the clients before a switchover. {@link org.mfsha.agent.serving.ReservationTransfer} and
 * {@link org.mfsha.agent.serving.AbsentMountsTransfer} pass the leader's state to its successor.
 *
 * <p>Each subpackage has one subject:
 *
 * <ul>
 *   <li>{@link org.mfsha.agent.serving.promotion}: the steps from a hot standby to the serving master.
 *   <li>{@link org.mfsha.agent.serving.tasks}: the threads and the lifetime of the leader's tasks.
 *   <li>{@link org.mfsha.agent.serving.changelog}: the leader log.
 *   <li>{@link org.mfsha.agent.serving.sync}: synchronous replication.
 *   <li>{@link org.mfsha.agent.serving.health}: the detection of a hung mfsmaster.
 *   <li>{@link org.mfsha.agent.serving.chunks}: the protection of chunk copies.
 *   <li>{@link org.mfsha.agent.serving.connections}: the connections of mounts and chunkservers.
 *   <li>{@link org.mfsha.agent.serving.vip}: the announcements of the virtual IP, and the firewall.
 *   <li>{@link org.mfsha.agent.serving.proxy}: the relay of client connections during the recovery.
 * </ul>
 */
package org.mfsha.agent.serving;

/**
 * Promotes a hot standby to the serving master, and runs the leader's tasks while it serves.
 *
 * <p>{@link org.mfsha.agent.serving.promotion.StandbyPromotion} implements the final steps of the protocol, in this order:
 * persist the epoch, add the virtual IP, and append the takeover entries. {@link org.mfsha.agent.serving.promotion.GateOpening}
 * then opens the gate, waits until mfsmaster is listening, and announces the virtual IP.
 *
 * <p>{@link org.mfsha.agent.serving.ActiveMaster} then maintains the leader log, preallocates disk space for it, checks
 * that mfsmaster responds, broadcasts the list of connections that the next leader will need
 * ({@link org.mfsha.agent.serving.connections.ConnectionMonitor}), and runs synchronous replication
 * ({@link org.mfsha.agent.serving.sync.SyncReplication}). It also protects chunk copies
 * ({@link org.mfsha.agent.serving.chunks.ChunkTasks}). One {@link org.mfsha.agent.serving.tasks.Leadership} starts and ends these
 * tasks. They post their events directly to the core's queue.
 * {@link org.mfsha.agent.serving.tasks.RetryUntilDone} repeats operations that must eventually succeed.
 *
 * <p>{@link org.mfsha.agent.serving.promotion.Adoption} runs at most once per cluster, before the first takeover. It stops the
 * mfsmaster that was serving before mfsha was set up, transparently for clients.
 *
 * <p>The subpackage {@link org.mfsha.agent.serving.vip} announces the virtual IP and manages the firewall rules.
 * {@link org.mfsha.agent.serving.proxy} relays client connections during the recovery after a takeover.
 */
package org.mfsha.agent.serving;

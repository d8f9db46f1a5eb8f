/**
 * Turns a hot standby into the serving master. {@link org.mfsha.agent.takeover.Takeover} has all steps, in their order.
 *
 * <p>{@link org.mfsha.agent.takeover.ChunkOperationResolver} asks the chunkservers about the previous leader's
 * unfinished commands. {@link org.mfsha.agent.takeover.StandbyPromotion} then persists the epoch, adds the
 * virtual IP, and appends the takeover entries. These steps can be undone.
 * {@link org.mfsha.agent.takeover.GateOpening} passes the point of no return: it opens the gate, waits until
 * mfsmaster is listening, and announces the virtual IP.
 *
 * <p>{@link org.mfsha.agent.takeover.Adoption} runs at most once per cluster, before the first takeover. It
 * stops the mfsmaster that was serving before mfsha was set up, transparently for clients.
 *
 * <p>{@link org.mfsha.agent.takeover.ReservationTransfer} and {@link org.mfsha.agent.takeover.AbsentMountsTransfer}
 * bring the previous leader's state, and {@link org.mfsha.agent.takeover.MasterLease} passes the lease to the guard.
 */
package org.mfsha.agent.takeover;

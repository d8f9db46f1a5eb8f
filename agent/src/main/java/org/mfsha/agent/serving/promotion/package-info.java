/**
 * Promotes a hot standby to the serving master.
 *
 * <p>{@link org.mfsha.agent.serving.promotion.ChunkOperationResolver} asks the chunkservers about the previous leader's
 * unfinished commands. {@link org.mfsha.agent.serving.promotion.StandbyPromotion} then persists the epoch, adds the
 * virtual IP, and appends the takeover entries. These steps can be undone.
 * {@link org.mfsha.agent.serving.promotion.GateOpening} passes the point of no return: it opens the gate, waits until
 * mfsmaster is listening, and announces the virtual IP.
 *
 * <p>{@link org.mfsha.agent.serving.promotion.Adoption} runs at most once per cluster, before the first takeover. It
 * stops the mfsmaster that was serving before mfsha was set up, transparently for clients.
 */
package org.mfsha.agent.serving.promotion;

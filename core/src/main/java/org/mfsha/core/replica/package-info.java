/**
 * Decision logic for a candidate's replica: when to build one and from which source, which master to replicate from,
 * and when to discard it.
 *
 * <p>{@link org.mfsha.core.replica.ReplicaCoordinator} compares the node's local data
 * ({@link org.mfsha.core.replica.LocalData}) with the leader that it follows
 * ({@link org.mfsha.core.replica.KnownLeader}) and returns the next {@link org.mfsha.core.replica.Step}. The runtime
 * (the agent or the simulation) executes the step. It calls the coordinator again after every change and once per
 * second, so a step that has failed or become obsolete needs no special handling.
 */
package org.mfsha.core.replica;

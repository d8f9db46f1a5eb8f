/**
 * Implements the standby role: keeps a candidate's copy of the metadata loaded and current.
 *
 * <p>{@code StandbyController} executes the steps that the core's {@code ReplicaCoordinator} chooses, on a single
 * thread. Slow work runs in the background, and reports its result to that thread. The subpackage {@code state} owns
 * the replica's state, {@code loading} builds replicas, {@code stream} receives the leader's entries, and
 * {@code upkeep} has periodic tasks.
 */
package org.mfsha.agent.replication;

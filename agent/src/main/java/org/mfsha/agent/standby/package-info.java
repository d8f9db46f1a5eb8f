/**
 * Implements the standby role: keeps a candidate's copy of the metadata loaded and current.
 *
 * <p>{@code StandbyController} executes the steps that the core's {@code ReplicaCoordinator} chooses, on a single
 * thread. Slow work runs in the background, and reports its result to that thread. The subpackage {@code state} owns
 * the replica's state, {@code loading} builds replicas, {@code stream} receives the leader's entries, and
 * {@code upkeep} has periodic tasks. {@code master.standby.Standby.load} starts the mfsmaster that loads a replica.
 *
 * <p><b>A standby is reloaded after {@code REPLICA_MAX_AGE_HOURS},</b> which limits the length of its changelog. It is
 * also reloaded, at most once an hour, when its real sizes are outdated ({@code RealSizeTracker}). With MooseFS 3, that
 * must wait for the leader's hourly save.
 *
 * <p><b>A standby is renewed when another version of mfsmaster is installed.</b> If this required a restart of the
 * agent, the old version could take over months later. An older mfsmaster takes over from a newer one only on evidence
 * that it understands the metadata. A list of compatible versions would not know the next patch release.
 */
package org.mfsha.agent.standby;

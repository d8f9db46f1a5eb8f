/**
 * Moves a candidate between the standby role and the leader role.
 *
 * <p>{@code ReplicaController} connects both roles. {@code LeaderController} executes the core's actions for a leader,
 * and {@code Rollback} implements {@code mfsha rollback}. The work itself is in {@code standby}, {@code takeover} and
 * {@code leader}.
 */
package org.mfsha.agent.role;

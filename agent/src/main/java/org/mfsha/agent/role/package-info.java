/**
 * Moves a candidate between the standby role and the leader role.
 *
 * <p>{@code ReplicaController} connects both roles. {@code LeaderController} executes the core's actions for a leader,
 * and {@code Takeover} has the steps from the election to a serving mfsmaster, in their order. {@code Rollback}
 * implements {@code mfsha rollback}. The standby's work is in {@code replication}, and the leader's tasks are in
 * {@code serving}.
 */
package org.mfsha.agent.role;

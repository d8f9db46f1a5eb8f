/**
 * Builds a replica, and loads it into a standby's mfsmaster.
 *
 * <p>{@code ReplicaBuilder} starts from this node's files, from the leader, from an existing MooseFS installation
 * ({@code UnmanagedMaster}), or with an empty file system. {@code LogPreparation} lets the node store the leader's
 * entries meanwhile, and {@code StandbySwap} puts the result in place.
 */
package org.mfsha.agent.standby.loading;

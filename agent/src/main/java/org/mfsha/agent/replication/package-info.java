/**
 * Manages a candidate's copy of the metadata: builds replicas, replicates from the leader, switches between the standby
 * and leader roles, and reuses or quarantines the data of a former leader.
 *
 * <p>{@link org.mfsha.agent.replication.ReplicaController} owns the data and modifies it on a single thread. Slow work,
 * such as downloading and loading metadata, runs in the background and reports its result to that thread.
 * {@link org.mfsha.agent.replication.ReplicaBuilder} builds a replica from this node's local files, from the leader,
 * from an existing MooseFS installation, or as an empty file system. Meanwhile,
 * {@link org.mfsha.agent.replication.ReceivedLog} stores the leader's entries.
 * {@link org.mfsha.agent.replication.RoleChange} passes the replica to the leader role, which the {@code serving}
 * package owns, and takes it back afterwards.
 *
 * <p>{@link org.mfsha.agent.replication.UnmanagedMaster} tracks an mfsmaster that was serving on this host before mfsha
 * was set up; a standby replicates from it until this node may adopt it.
 * {@link org.mfsha.agent.replication.LogFetchClient} fetches changelog entries from other agents, and
 * {@link org.mfsha.agent.replication.LogFetchHandler} handles those requests.
 */
package org.mfsha.agent.replication;

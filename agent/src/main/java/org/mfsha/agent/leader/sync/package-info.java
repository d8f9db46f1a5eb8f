/**
 * Runs the leader's side of synchronous replication. {@link org.mfsha.agent.leader.sync.SyncReplication} sets the
 * condition under which the interposer releases replies. {@link org.mfsha.agent.leader.sync.StandbyWatch} drives it,
 * and subscribes to the acknowledgements of each other candidate.
 */
package org.mfsha.agent.leader.sync;

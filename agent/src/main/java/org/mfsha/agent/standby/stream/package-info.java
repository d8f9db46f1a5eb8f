/**
 * Transfers changelog entries to this node. {@code ReplicationStream} receives them from the leader's mfsmaster, and
 * {@code AckService} acknowledges them. {@code LogFetchClient} requests older entries from another agent's
 * {@code LogFetchHandler}.
 */
package org.mfsha.agent.standby.stream;

/**
 * This node's state of the cluster, and its communication with the other nodes.
 * {@link org.mfsha.agent.cluster.ClusterState} groups the tables.
 *
 * <p>{@link org.mfsha.agent.cluster.MessageDispatcher} receives all datagrams. It passes election messages to the
 * {@link org.mfsha.agent.cluster.EventQueue}, which the core thread consumes, and stores heartbeats in the
 * {@link org.mfsha.agent.cluster.PeerTable}. After each event, the core's view is published in
 * {@link org.mfsha.agent.cluster.CurrentView}. {@link org.mfsha.agent.cluster.Network} sends this node's messages and
 * requests.
 *
 * <p>It builds on these packages:
 *
 * <ul>
 *   <li>{@link org.mfsha.agent.network.messages}: the datagrams between agents, and the encoding of all messages.
 *   <li>{@link org.mfsha.agent.network.requests}: the requests between agents.
 *   <li>{@link org.mfsha.agent.network.transport}: UDP and TCP transport for these messages.
 *   <li>{@link org.mfsha.agent.network.crypto}: their encryption and authentication.
 *   <li>{@link org.mfsha.node.status}: the cluster status, as records, text and JSON.
 * </ul>
 *
 * <p><b>A node's report is fetched over TCP, but the state of a pause and the fingerprint of the newest key are
 * datagrams,</b> because {@code resume} and the rotation of keys act on them. An unchanged report is fetched every 15
 * seconds, which reveals a newly blocked port.
 *
 * <p><b>The record of deletions has its own protocol, outside {@code core}</b> ({@code DeletionProtocol}). It cannot
 * travel with the changelog, because the deletion of a copy has no changelog entry, and witnesses receive no changelog.
 * The protocol takes only the lease from the election, and influences none of its decisions. Its entries are a type of
 * {@code moosefs}, on which {@code core} must not depend. It therefore stays in {@code agent}, and has its own
 * simulation.
 */
package org.mfsha.agent.cluster;

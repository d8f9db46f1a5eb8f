/**
 * Promotion and demotion under an external failover manager ({@code ELECTION = external}).
 *
 * <p>ucarp or keepalived decides which node gets the virtual IP, and its hooks send {@code promote} and
 * {@code demote} commands ({@code FailoverManagerCommands}). These commands are not backed by a quorum, so this package
 * cannot rule out two masters during a network partition. Nodes that can reach each other coordinate as follows:
 *
 * <ol>
 *   <li><em>Polling</em> ({@code PeerPoller}): a candidate without a leader continuously polls all other nodes for
 *       their status. It therefore knows which nodes are unresponsive, and whether it could serve, before it is
 *       promoted. {@code mfsha external-check} reports the result.
 *   <li><em>Settling</em> ({@code Promotion}): a node that receives a promote command announces that it is ready. It
 *       serves when every other node has replied to that announcement and none is serving. Of two ready nodes, at most
 *       one proceeds: the later announcement either arrives before the earlier node starts serving and blocks it, or
 *       arrives afterwards and gets the reply that the earlier node is serving. Silence for the settle time counts as a
 *       reply, except at the first start of the cluster.
 *   <li><em>Catch-up</em> ({@code EligibilityCheck}): the node fetches missing changelog entries from the responding
 *       nodes, by the rules of the internal election ({@link org.mfsha.core.election.LogComparison}). Of two diverged
 *       histories, the longer one is continued.
 *   <li><em>Serving</em> ({@code ExternalLeader}): the node serves in an epoch higher than any it has seen. It persists
 *       the epoch first and announces it when mfsmaster listens. Two nodes never use the same epoch, so even two
 *       masters in a partitioned network cannot mistake each other's entries for their own.
 *   <li><em>Conflict resolution</em> ({@code ExternalLeader}, {@code ExternalFollower}): when two masters regain
 *       contact, the one with the later epoch stays and the other follows it. If the later one is far behind, the
 *       earlier one bumps its epoch and stays instead.
 * </ol>
 *
 * <p>The failover manager's health check fails after a refused promotion, after the loss of mfsmaster, and while a node
 * has the virtual IP without serving. The failover manager then chooses another node. A late, lost or duplicate hook
 * call therefore never leaves the virtual IP on a node that does not serve.
 *
 * <p><b>A later epoch does not win automatically.</b> Suppose that a host was off for weeks, and boots before its
 * switch port is up. Its failover manager promotes it, so it serves outdated metadata in the highest epoch. It
 * therefore resigns when it finds a master that is a thousand entries ahead.
 */
package org.mfsha.core.external;

package org.mfsha.agent.replica;

import java.net.InetSocketAddress;
import org.mfsha.core.replica.Leader;

/**
 * Whom this node follows.
 *
 * @param leader who leads, and its history
 * @param master its mfsmaster's port for metaloggers, at the address of its node that answers best
 * @param detour whether that is not the node's primary address, so that mfsmaster may not listen there
 */
record FollowedLeader(Leader leader, InetSocketAddress master, boolean detour) {}

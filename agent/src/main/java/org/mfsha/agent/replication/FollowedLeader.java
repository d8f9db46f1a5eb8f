package org.mfsha.agent.replication;

import java.net.InetSocketAddress;
import org.mfsha.core.replica.KnownLeader;

/**
 * The leader that this node follows, and the address to replicate from.
 *
 * @param leader the leader's node ID and lineage
 * @param master the metalogger port of the leader's mfsmaster, at the leader's address on the best available network
 *     link
 * @param usesSecondaryAddress whether that address is not the leader's primary address, in which case mfsmaster may not listen on it
 */
record FollowedLeader(KnownLeader leader, InetSocketAddress master, boolean usesSecondaryAddress) {}

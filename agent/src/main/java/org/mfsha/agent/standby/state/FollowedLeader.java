package org.mfsha.agent.standby.state;

import org.mfsha.core.replica.KnownLeader;
import org.mfsha.moosefs.wire.Route;

/**
 * The leader that this node follows, and the address to replicate from.
 *
 * @param leader the leader's node ID and lineage
 * @param route the route to the metalogger port of the leader's mfsmaster, on the best available network link
 * @param usesSecondaryAddress whether that link does not end at the leader's primary address, in which case mfsmaster
 *     may not listen on it
 */
public record FollowedLeader(KnownLeader leader, Route route, boolean usesSecondaryAddress) {}

package org.mfsha.core.election;

import org.mfsha.core.NodeId;

/**
 * The leader's permission to serve, which is valid for as long as a quorum renews it. Immutable.
 *
 * @param grants the grants received from each voter
 * @param until the expiry time
 * @param round the round number of the latest request
 * @param renewAt the time of the next request
 */
record Lease(LeaseTracker grants, long until, long round, long renewAt) {
    /** Records that the next request is being sent. */
    Lease nextRound(long now, long nextAt) {
        return new Lease(grants.sent(round + 1, now), until, round + 1, nextAt);
    }

    Lease granted(NodeId voter, long grantedRound) {
        return new Lease(grants.granted(voter, grantedRound), until, round, renewAt);
    }

    /** Extends the lease to the given time. A granted lease is never shortened. */
    Lease extendedTo(long end) {
        return new Lease(grants, Math.max(until, end), round, renewAt);
    }
}

package org.mfsha.core.election;

import org.mfsha.core.Membership;
import org.mfsha.core.election.Campaign.TimedPromise;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Resignation;

/** Computes the time by which all leases of earlier epochs have expired. */
final class LeaseFence {
    private LeaseFence() {}

    /**
     * Returns the time by which all older leases have expired, or {@link Long#MAX_VALUE} if no quorum has promised. It
     * is sufficient to wait for the grants of one quorum, because that quorum shares a voter with every quorum that
     * supported an older lease.
     */
    static long until(Context context, Campaign campaign) {
        Membership electorate = MemberRules.electorate(context, campaign);
        return campaign.promises().entrySet().stream()
                .filter(entry -> electorate.contains(entry.getKey()))
                .mapToLong(entry -> endOf(context, entry.getValue()))
                .sorted()
                .skip(electorate.quorum() - 1L)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    private static long endOf(Context context, TimedPromise timed) {
        LastGrant grant = timed.promise().lastGrant();
        boolean ownLease = context.state
                .leadership
                .map(LeaderState::epoch)
                .filter(leaderEpoch -> leaderEpoch == grant.epoch())
                .isPresent();
        boolean resigned = context.state.follower.hasResigned(grant.epoch())
                || timed.promise().resignation().map(Resignation::epoch).orElse(0L) >= grant.epoch();
        if (ownLease || resigned) {
            return context.now;
        }
        return timed.grantedAt() + context.timing.leaseNanos() + context.timing.marginNanos();
    }
}

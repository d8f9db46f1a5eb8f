package org.mfsha.core.election;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.NodeId;

/**
 * The state that a node carries from one campaign to the next: backoff, fetch failures and eligibility. Immutable.
 *
 * @param backoffUntil the earliest time for the next campaign
 * @param failedAttempts the number of failed campaigns since the last message from a leader
 * @param fetchFailingSince for each node, the time since which it has failed to deliver entries that it claimed to
 *     have; cleared by a message from a leader
 * @param ineligible why the latest campaign found this node ineligible; cleared by a message from a leader
 * @param lossAcceptedUntil the time until which the operator permits this node to become the leader despite data loss
 */
record CampaignBackoff(
        long backoffUntil,
        int failedAttempts,
        Map<NodeId, Long> fetchFailingSince,
        Optional<LogComparison.Verdict.Ineligible> ineligible,
        long lossAcceptedUntil) {
    CampaignBackoff {
        fetchFailingSince = Map.copyOf(fetchFailingSince);
    }

    static CampaignBackoff started(long now) {
        return new CampaignBackoff(now, 0, Map.of(), Optional.empty(), now);
    }

    /** Clears the failures and any accepted data loss, because the cluster has a leader. */
    CampaignBackoff reset(long now) {
        return new CampaignBackoff(backoffUntil, 0, Map.of(), Optional.empty(), Math.min(lossAcceptedUntil, now));
    }

    CampaignBackoff backoffUntil(long until) {
        return new CampaignBackoff(
                Math.max(backoffUntil, until), failedAttempts, fetchFailingSince, ineligible, lossAcceptedUntil);
    }

    /** Shortens the backoff so that a campaign can start no later than the given time. */
    CampaignBackoff capBackoffAt(long until) {
        return new CampaignBackoff(
                Math.min(backoffUntil, until), failedAttempts, fetchFailingSince, ineligible, lossAcceptedUntil);
    }

    CampaignBackoff attemptFailed() {
        return new CampaignBackoff(backoffUntil, failedAttempts + 1, fetchFailingSince, ineligible, lossAcceptedUntil);
    }

    CampaignBackoff fetchFailed(NodeId from, long now) {
        var updated = new HashMap<>(fetchFailingSince);
        updated.putIfAbsent(from, now);
        return withFetchFailingSince(updated);
    }

    CampaignBackoff fetchSucceeded(NodeId from) {
        var updated = new HashMap<>(fetchFailingSince);
        updated.remove(from);
        return withFetchFailingSince(updated);
    }

    /**
     * Clears the fetch failures after a leader has resigned, so that each node gets a new grace period to deliver its
     * entries.
     */
    CampaignBackoff withoutFetchFailures() {
        return withFetchFailingSince(Map.of());
    }

    private CampaignBackoff withFetchFailingSince(Map<NodeId, Long> since) {
        return new CampaignBackoff(backoffUntil, failedAttempts, since, ineligible, lossAcceptedUntil);
    }

    CampaignBackoff withIneligible(Optional<LogComparison.Verdict.Ineligible> verdict) {
        return new CampaignBackoff(backoffUntil, failedAttempts, fetchFailingSince, verdict, lossAcceptedUntil);
    }

    /**
     * Returns whether the operator currently permits this node to become the leader without entries that no reachable
     * node has.
     */
    boolean isLossAccepted(long now) {
        return now < lossAcceptedUntil;
    }

    /**
     * Records that the operator accepts data loss until the given time, and allows a campaign to start immediately.
     * Each node gets a new grace period to deliver its entries, because it may have been absent during the old one.
     */
    CampaignBackoff acceptingLoss(long until, long now) {
        return new CampaignBackoff(now, failedAttempts, Map.of(), Optional.empty(), until);
    }
}

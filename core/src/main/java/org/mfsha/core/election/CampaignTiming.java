package org.mfsha.core.election;

import java.util.List;
import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Resignation;

/** Determines when a node starts a campaign. */
final class CampaignTiming {
    private CampaignTiming() {}

    /** Returns the time at which this node starts a campaign if nothing changes, or empty if it would not start one. */
    static Optional<Long> nextCampaignAt(Context context) {
        NodeState state = context.state;
        if (!context.members.isCandidate() || state.campaign.isPresent() || VoterPauseRules.isPaused(context)) {
            return Optional.empty();
        }
        if (state.leadership.isPresent()) {
            return nextEpochBumpAt(context, state.leadership.get());
        }
        if (!state.localStatus.hot()) {
            return Optional.empty();
        }
        long ready = state.follower
                .currentResignation()
                .map(resignation -> state.follower.resignationAt() + delayAfterResignation(context, resignation))
                .orElseGet(() -> FollowerRules.followsUntil(context) + stagger(context));
        return Optional.of(Math.max(ready, state.backoff.backoffUntil()));
    }

    /**
     * Returns the time at which the leader campaigns for an epoch bump, which is its only reason to campaign. A
     * suspended leader first waits to see whether another node takes over.
     */
    private static Optional<Long> nextEpochBumpAt(Context context, LeaderState leadership) {
        NodeState state = context.state;
        boolean mayContinue = switch (leadership.stage()) {
            case LeaderState.Stage.Elected _, LeaderState.Stage.Starting _, LeaderState.Stage.Serving _ -> true;
            default -> false;
        };
        if (!leadership.needsEpochBump()
                || !mayContinue
                || leadership.pauseState().isActive()) {
            return Optional.empty();
        }
        long earliest = leadership.suspended() ? leadership.lease().until() + 2 * context.timing.detectionNanos() : 0;
        return Optional.of(Math.max(earliest, state.backoff.backoffUntil()));
    }

    private static long delayAfterResignation(Context context, Resignation resignation) {
        if (resignation.successor().isEmpty()) {
            return stagger(context);
        }
        boolean isSuccessor = resignation.successor().get().equals(context.members.self());
        return isSuccessor ? 0 : 2 * context.timing.renewNanos() + stagger(context);
    }

    /**
     * Returns this node's campaign delay. Candidates campaign one after another in order of preference, except that the
     * previous leader comes last.
     */
    static long stagger(Context context) {
        List<NodeId> candidates = context.members.candidates();
        int rank = context.members.rank();
        boolean comesLast = rank < 0 || context.state.voter.hasAccepted(context.members.self());
        long candidatesAhead = candidates.subList(0, comesLast ? candidates.size() : rank).stream()
                .filter(node -> !context.state.voter.hasAccepted(node))
                .count();
        return candidatesAhead * context.timing.staggerNanos();
    }
}

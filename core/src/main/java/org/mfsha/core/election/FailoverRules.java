package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.protocol.Event;

/**
 * How an administrator lets a node lead that lacks changes, because nobody who has them comes back. This overrules the judgement
 * of what would be lost, for one bid, and nothing else: promises, leases and waiting are those of any bid, and what somebody in
 * reach has is fetched as always. So there is never a second leader, and never one without a majority.
 */
final class FailoverRules {
    private static final int BIDS = 4;

    private FailoverRules() {}

    static void onRequest(Context context, Event.FailoverRequested request) {
        NodeState state = context.state;
        Optional<String> obstacle = obstacle(context, request.loss());
        if (obstacle.isPresent()) {
            context.answer(false, obstacle.get());
            return;
        }
        long until = context.now + BIDS * ElectionTimeout.nanos(context) + context.timing.catchUpNanos();
        state.candidacy = state.candidacy.acceptingLoss(until, context.now);
        state.bid = Optional.empty();
        context.note("an administrator accepts a loss: " + request.loss());
        context.answer(true, "this node bids");
    }

    private static Optional<String> obstacle(Context context, String loss) {
        NodeState state = context.state;
        if (FollowerRules.hearsLiveLeader(context) || state.leadership.isPresent()) {
            return Optional.of(
                    state.following.leader().orElse(context.members.self()) + " leads: there is nothing to force");
        }
        if (HoldRules.holds(context)) {
            return Optional.of("a leader that is not heard may be serving in a pause: resume first");
        }
        if (!state.self.hot()) {
            return Optional.of("this node could not serve now: it is not hot");
        }
        if (state.candidacy.unfit().isEmpty()) {
            return Optional.of("nothing is wrong with this node's data: it leads by itself when a majority is there");
        }
        CatchUp.Verdict.Hopeless unfit = state.candidacy.unfit().get();
        if (!unfit.onlyLoss()) {
            return Optional.of("this cannot be forced: " + unfit.why());
        }
        return unfit.why().equals(loss)
                ? Optional.empty()
                : Optional.of("it has changed what would be lost: " + unfit.why());
    }

    /** Whether this node may lead without what nobody in reach has. */
    static boolean isLossAccepted(Context context) {
        return context.now < context.state.candidacy.lossAcceptedUntil();
    }
}

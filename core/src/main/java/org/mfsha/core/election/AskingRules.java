package org.mfsha.core.election;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.core.election.Bid.Stage.Asking;
import org.mfsha.core.election.Bid.Stage.Rehearsing;
import org.mfsha.core.election.Bid.TimedPromise;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;

/** How a bid is rehearsed and then made: steps 1 and 2 of a takeover. */
final class AskingRules {
    private AskingRules() {}

    static void start(Context context) {
        NodeState state = context.state;
        long epoch = Math.max(state.highestSeen, state.voter.promised()) + 1;
        context.seen(epoch);
        state.leadership = state.leadership.map(Leadership::bidding);
        long deadline = context.now + ElectionTimeout.nanos(context);
        var bid = new Bid(
                epoch,
                new Rehearsing(),
                deadline,
                context.now + context.timing.retryNanos(),
                Map.of(),
                Set.of(),
                Set.of(),
                Map.of());
        state.bid = Optional.of(bid.withPromise(
                context.members.self(), new TimedPromise(VoterRules.promise(context, epoch, true), context.now)));
        context.broadcast(new Propose(epoch, true, state.self));
        BidRules.onAnswers(context);
    }

    /** A node that must not lead asks nobody in earnest: its bid would only stop a better one. */
    static void rehearsed(Context context, Bid bid) {
        if (DataCheck.verdict(context, bid, Map.of()) instanceof CatchUp.Verdict.Hopeless hopeless) {
            PreparingRules.despair(context, bid, hopeless, bid.deadline());
        } else {
            context.state.candidacy = context.state.candidacy.judged(Optional.empty());
            ask(context, bid);
        }
    }

    /**
     * The own promise is on disk before anybody is asked, so a node that has asked under a number never asks under it again.
     * Otherwise, after a crash in between, late promises to its first bid would count for its second one, with what their
     * voters had then: it could lead without the changes that a voter has got since. Where an old lease is waited for,
     * this costs nothing.
     */
    private static void ask(Context context, Bid rehearsed) {
        NodeState state = context.state;
        Promise own = VoterRules.promise(context, rehearsed.epoch(), false);
        Bid asking = rehearsed
                .withoutPromises()
                .withStage(
                        new Asking(),
                        context.now + ElectionTimeout.nanos(context),
                        context.now + context.timing.retryNanos());
        context.broadcast(new Propose(asking.epoch(), false, state.self));
        state.bid = Optional.of(asking.withPromise(context.members.self(), new TimedPromise(own, context.now)));
        BidRules.onAnswers(context);
    }
}

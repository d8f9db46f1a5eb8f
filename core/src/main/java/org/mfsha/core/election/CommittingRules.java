package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Roster;
import org.mfsha.core.election.Bid.Stage.Committing;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;

/** How a majority is made to accept an epoch: step 4 of a takeover. */
final class CommittingRules {
    private CommittingRules() {}

    /**
     * As in {@link AskingRules#ask}, the others are told before the own acceptance is written. A crash in between leaves an epoch that
     * others accepted and whose leader never served; the leader's own promise is on disk, so it bids higher next time.
     */
    static void commit(Context context, Bid bid) {
        NodeState state = context.state;
        Lineage lineage = lineage(context, bid);
        Roster roster = MemberRules.next(context, bid);
        Membership before = context.members;
        context.members = context.membersOf(roster);
        state.leadership = state.leadership.map(Leadership::withoutWish);
        state.vouched = InSyncRules.hasEverything(context, bid.inSync(), lineage);
        state.inSync = bid.inSync();
        var committing = new Committing(lineage, 0, LeaseTracker.EMPTY);
        Bid next = bid.withStage(
                committing, context.now + ElectionTimeout.nanos(context), context.now + context.timing.retryNanos());
        state.bid = Optional.of(next);
        sendAccepts(context, next, committing, roster);
        before.peers().stream() // Who is removed may as well know; its answer does not count.
                .filter(node -> !context.members.contains(node))
                .forEach(node -> context.send(node, new Accept(bid.epoch(), 1, lineage, state.self, roster)));
        context.vote(
                state.voter.accepting(bid.epoch(), lineage, roster, context.now).granting(bid.epoch(), context.now));
        checkAccepted(context);
    }

    private static Lineage lineage(Context context, Bid bid) {
        Optional<Leadership> incumbent = context.state.leadership;
        if (incumbent.isPresent()) {
            var renumbered = new EpochRecord(
                    bid.epoch(), context.members.self(), EpochRecord.SAME_LOG, EpochRecord.Reason.RENUMBERED);
            return incumbent.get().lineage().followedBy(renumbered);
        }
        long first = context.state.self.position().version();
        return DataCheck.catchUp(context, bid)
                .lineageWith(new EpochRecord(bid.epoch(), context.members.self(), first, reason(context, bid)));
    }

    private static EpochRecord.Reason reason(Context context, Bid bid) {
        if (bid.isFirst()) {
            return EpochRecord.Reason.FIRST_START;
        }
        if (FailoverRules.isLossAccepted(context)) {
            return EpochRecord.Reason.FORCED;
        }
        return context.state
                .following
                .handbackInForce()
                .filter(handback ->
                        handback.epoch() >= bid.latestEpoch()) // Else this node was away, and others led since.
                .map(handback -> handback.leavesAllTo(context.state.self.position())
                        ? EpochRecord.Reason.SWITCHOVER
                        : EpochRecord.Reason.MASTER_LOST)
                .orElse(EpochRecord.Reason.LEASE_LOST);
    }

    static void sendAccepts(Context context, Bid bid, Committing committing, Roster roster) {
        long round = committing.round() + 1;
        LeaseTracker lease = committing.lease().sent(round, context.now).granted(context.members.self(), round);
        context.state.bid = Optional.of(bid.withStage(
                new Committing(committing.lineage(), round, lease),
                bid.deadline(),
                context.now + context.timing.retryNanos()));
        context.broadcast(new Accept(bid.epoch(), round, committing.lineage(), context.state.self, roster));
    }

    /** A voter granted while this node was still collecting acceptances. */
    static void onGrant(Context context, NodeId from, Grant grant) {
        context.state.bid.filter(bid -> bid.epoch() == grant.epoch()).ifPresent(bid -> {
            if (bid.stage() instanceof Committing(Lineage lineage, long round, LeaseTracker lease)) {
                context.state.bid =
                        Optional.of(bid.withStage(new Committing(lineage, round, lease.granted(from, grant.round()))));
                checkAccepted(context);
            }
        });
    }

    private static void checkAccepted(Context context) {
        Bid bid = context.state.bid.orElseThrow();
        if (bid.stage() instanceof Committing(Lineage lineage, long round, LeaseTracker lease)
                && lease.voters() >= context.members.majority()) {
            context.state.bid = Optional.empty();
            LeaderRules.elected(context, lineage, round, lease);
        }
    }
}

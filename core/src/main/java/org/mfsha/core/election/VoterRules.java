package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Refusal;
import org.mfsha.core.protocol.Message.Rejection;
import org.mfsha.core.protocol.Message.Renew;

/** How a node votes. Every node is a voter, whatever else it is. */
final class VoterRules {
    private VoterRules() {}

    static void onRenew(Context context, NodeId from, Renew renew) {
        NodeState state = context.state;
        context.seen(renew.epoch());
        if (state.following.isHandedBack(renew.epoch())) {
            return; // Sent before the leader handed back: it means nothing any more.
        }
        if (state.voter.promised() != renew.epoch()) {
            context.send(from, new Refusal(renew.epoch(), state.voter.promised()));
            return;
        }
        long accepted = state.voter.accepted().epoch();
        if (accepted == renew.epoch() && !state.voter.hasAccepted(from)) {
            return; // Two leaders of one epoch cannot be: somebody is confused, and gets nothing.
        }
        grant(context, renew.epoch());
        if (renew.leased()) {
            ElectionTimeout.decided(context);
        }
        if (renew.inSync().isNewerThan(state.inSync)) {
            state.inSync = renew.inSync();
        }
        if (accepted == renew.epoch()) { // Who does not know the leader for sure holds still for nobody.
            HoldRules.hear(context, renew.pause());
        }
        state.bid = state.bid.filter(bid -> bid.epoch() > renew.epoch());
        LeaderRules.deposeBy(context, renew.epoch(), from);
        if (!FollowerRules.asksInVain(context, renew)) {
            FollowerRules.hear(context, from, renew.epoch());
        }
        context.send(
                from,
                new Grant(
                        renew.epoch(),
                        renew.round(),
                        accepted,
                        state.self,
                        state.voter.pause().serial()));
    }

    static void onAccept(Context context, NodeId from, Accept accept) {
        NodeState state = context.state;
        context.seen(accept.epoch());
        boolean honest = accept.lineage()
                .last()
                .filter(record ->
                        record.epoch() == accept.epoch() && record.leader().equals(from))
                .isPresent();
        if (!honest || state.following.isHandedBack(accept.epoch())) {
            return;
        }
        if (state.voter.promised() > accept.epoch()) {
            context.send(from, new Refusal(accept.epoch(), state.voter.promised()));
            return;
        }
        if (state.voter.accepted().epoch() == accept.epoch() && !state.voter.hasAccepted(from)) {
            return;
        }
        boolean news = state.voter.accepted().epoch() != accept.epoch();
        context.vote(state.voter
                .accepting(accept.epoch(), accept.lineage(), accept.roster(), context.now)
                .granting(accept.epoch(), context.now));
        LeaderRules.deposeBy(context, accept.epoch(), from);
        state.bid = Optional.empty();
        if (news) {
            FollowerRules.accept(context, from, accept.lineage());
            ElectionTimeout.accepted(context);
        } else {
            FollowerRules.hear(context, from, accept.epoch());
        }
        context.send(
                from,
                new Grant(
                        accept.epoch(),
                        accept.round(),
                        accept.epoch(),
                        state.self,
                        state.voter.pause().serial()));
    }

    static void onPropose(Context context, NodeId from, Propose propose) {
        context.seen(propose.epoch());
        context.send(from, answer(context, from, propose));
    }

    private static Message answer(Context context, NodeId from, Propose propose) {
        NodeState state = context.state;
        long promised = state.voter.promised();
        if (HoldRules.holds(context)) {
            return HoldRules.refusal(context, propose.epoch());
        }
        if (FollowerRules.hearsLiveLeader(context) && !state.following.leader().equals(Optional.of(from))) {
            long wait = Math.max(0, FollowerRules.silenceEnd(context) - context.now);
            return new Rejection(propose.epoch(), promised, true, wait);
        }
        if (propose.epoch() == promised && state.voter.promisedTo().equals(Optional.of(from))) {
            return promise(context, promised, propose.rehearsal()); // Asked twice, or the answer was lost.
        }
        if (propose.epoch() <= promised) {
            return new Rejection(propose.epoch(), promised, false, 0);
        }
        if (propose.rehearsal()) {
            return promise(context, propose.epoch(), true);
        }
        Promise promise = promise(context, propose.epoch(), false);
        yieldTo(context, propose.epoch());
        context.vote(state.voter.promisingTo(from));
        return promise;
    }

    /** Somebody else bids higher: let that bid have its chance. */
    private static void yieldTo(Context context, long epoch) {
        NodeState state = context.state;
        state.bid = state.bid.filter(bid -> bid.epoch() > epoch);
        state.candidacy = state.candidacy.quietUntil(context.now + ElectionTimeout.nanos(context));
    }

    /** Promise an epoch, or say how a promise would look. */
    static Promise promise(Context context, long epoch, boolean rehearsal) {
        NodeState state = context.state;
        if (HoldRules.holds(context)) {
            throw new IllegalStateException(
                    "promise of epoch " + epoch + " while holding still for the leader of " + state.voter.promised());
        }
        if (!rehearsal) {
            context.vote(state.voter.promising(epoch, context.now));
        }
        var lastGrant = new LastGrant(state.voter.grantedEpoch(), context.now - state.voter.grantedAt());
        return new Promise(
                epoch,
                rehearsal,
                lastGrant,
                state.voter.accepted(),
                state.following.handback(),
                state.self,
                state.inSync,
                state.voter.roster());
    }

    /** A lease for an epoch may rest on this moment. */
    static void grant(Context context, long epoch) {
        context.vote(context.state.voter.granting(epoch, context.now));
    }
}

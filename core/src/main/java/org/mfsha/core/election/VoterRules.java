package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.LeaseDenied;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Message.VoteDenied;

/** Handles lease, vote and accept requests as a voter. Every node is a voter, in addition to any other role. */
final class VoterRules {
    private VoterRules() {}

    static void onRenew(Context context, NodeId from, Renew renew) {
        NodeState state = context.state;
        context.observeEpoch(renew.epoch());
        if (state.follower.hasResigned(renew.epoch())) {
            return; // The request was sent before the leader resigned and is obsolete.
        }
        if (state.voter.promised() != renew.epoch()) {
            context.send(from, new LeaseDenied(renew.epoch(), state.voter.promised()));
            return;
        }
        long accepted = state.voter.accepted().epoch();
        if (accepted == renew.epoch() && !state.voter.hasAccepted(from)) {
            return; // An epoch has only one leader, so a request from any other node is invalid.
        }
        grant(context, renew.epoch());
        if (renew.leased()) {
            ElectionTimeout.onDecided(context);
        }
        if (renew.inSync().isNewerThan(state.inSync)) {
            state.inSync = renew.inSync();
        }
        if (accepted == renew.epoch()) { // Only a voter that has accepted this epoch's leader may be paused.
            VoterPauseRules.onPauseUpdate(context, renew.pause());
        }
        state.campaign = state.campaign.filter(campaign -> campaign.epoch() > renew.epoch());
        LeaderRules.deposeBy(context, renew.epoch(), from);
        if (!FollowerRules.trackFailingRenewals(context, renew)) {
            FollowerRules.onLeaderContact(context, from, renew.epoch());
        }
        context.send(
                from,
                new Grant(
                        renew.epoch(),
                        renew.round(),
                        accepted,
                        state.localStatus,
                        state.voter.pause().serial()));
    }

    static void onAccept(Context context, NodeId from, Accept accept) {
        NodeState state = context.state;
        context.observeEpoch(accept.epoch());
        boolean consistent = accept.lineage()
                .last()
                .filter(record ->
                        record.epoch() == accept.epoch() && record.leader().equals(from))
                .isPresent();
        if (!consistent || state.follower.hasResigned(accept.epoch())) {
            return;
        }
        if (state.voter.promised() > accept.epoch()) {
            context.send(from, new LeaseDenied(accept.epoch(), state.voter.promised()));
            return;
        }
        if (state.voter.accepted().epoch() == accept.epoch() && !state.voter.hasAccepted(from)) {
            return;
        }
        boolean isNewEpoch = state.voter.accepted().epoch() != accept.epoch();
        context.updateVoter(state.voter
                .accepting(accept.epoch(), accept.lineage(), accept.memberSet(), context.now)
                .granting(accept.epoch(), context.now));
        LeaderRules.deposeBy(context, accept.epoch(), from);
        state.campaign = Optional.empty();
        if (isNewEpoch) {
            FollowerRules.accept(context, from, accept.lineage());
            ElectionTimeout.onAccepted(context);
        } else {
            FollowerRules.onLeaderContact(context, from, accept.epoch());
        }
        context.send(
                from,
                new Grant(
                        accept.epoch(),
                        accept.round(),
                        accept.epoch(),
                        state.localStatus,
                        state.voter.pause().serial()));
    }

    static void onPropose(Context context, NodeId from, Propose propose) {
        context.observeEpoch(propose.epoch());
        context.send(from, replyTo(context, from, propose));
    }

    private static Message replyTo(Context context, NodeId from, Propose propose) {
        NodeState state = context.state;
        long promised = state.voter.promised();
        if (VoterPauseRules.isPaused(context)) {
            return VoterPauseRules.denial(context, propose.epoch());
        }
        if (FollowerRules.hasLiveLeader(context) && !state.follower.leader().equals(Optional.of(from))) {
            long wait = Math.max(0, FollowerRules.detectionDeadline(context) - context.now);
            return new VoteDenied(propose.epoch(), promised, true, wait);
        }
        if (propose.epoch() == promised && state.voter.promisedTo().equals(Optional.of(from))) {
            return promise(context, promised, propose.preVote()); // Duplicate request, or the reply was lost.
        }
        if (propose.epoch() <= promised) {
            return new VoteDenied(propose.epoch(), promised, false, 0);
        }
        if (propose.preVote()) {
            return promise(context, propose.epoch(), true);
        }
        Promise promise = promise(context, propose.epoch(), false);
        yieldTo(context, propose.epoch());
        context.updateVoter(state.voter.promisingTo(from));
        return promise;
    }

    /** Drops this node's campaign and backs off, so that another node's campaign for a higher epoch can finish. */
    private static void yieldTo(Context context, long epoch) {
        NodeState state = context.state;
        state.campaign = state.campaign.filter(campaign -> campaign.epoch() > epoch);
        state.backoff = state.backoff.backoffUntil(context.now + ElectionTimeout.nanos(context));
    }

    /** Promises the epoch and returns the reply. For a pre-vote, returns the same reply without changing any state. */
    static Promise promise(Context context, long epoch, boolean preVote) {
        NodeState state = context.state;
        if (VoterPauseRules.isPaused(context)) {
            throw new IllegalStateException("cannot promise epoch " + epoch + " while paused for the leader of epoch "
                    + state.voter.promised());
        }
        if (!preVote) {
            context.updateVoter(state.voter.promising(epoch, context.now));
        }
        var lastGrant = new LastGrant(state.voter.grantedEpoch(), context.now - state.voter.grantedAt());
        return new Promise(
                epoch,
                preVote,
                lastGrant,
                state.voter.accepted(),
                state.follower.resignation(),
                state.localStatus,
                state.inSync,
                state.voter.memberSet());
    }

    /** Records a grant, on which a lease for the epoch may be based from now on. */
    static void grant(Context context, long epoch) {
        context.updateVoter(context.state.voter.granting(epoch, context.now));
    }
}

package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.LeaseDenied;
import org.mfsha.core.protocol.Message.PauseEnded;
import org.mfsha.core.protocol.Message.Paused;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Message.VoteDenied;
import org.mfsha.core.protocol.Pause;

/**
 * The voter role, which every node has in addition to any other role. Replies to vote, accept and lease requests, and
 * persists each promise and acceptance before it replies.
 *
 * <p>During a pause, the voter refuses to vote. It persists the pause before confirming it. After a restart it applies
 * the persisted duration again in full, because a reboot takes an unknown time and resets the clock.
 */
final class Voter extends Role {
    Voter(Context context) {
        super(context);
    }

    /** Returns the time of this role's next timeout, or {@link #NEVER}. */
    long nextDeadline() {
        return isPaused() ? state.voter.pausedUntil() : NEVER;
    }

    // ---------------------------------------------------------------- votes and leases

    void onPropose(NodeId from, Propose propose) {
        // The epoch of a pre-vote is not recorded. Otherwise two nodes without a quorum would keep raising each other's
        // epochs.
        if (!propose.preVote()) {
            context.observeEpoch(propose.epoch());
        }
        Message reply = replyTo(from, propose);
        context.send(from, reply instanceof Promise promise ? promise.inReplyTo(propose) : reply);
    }

    private Message replyTo(NodeId from, Propose propose) {
        long promised = state.voter.promised();
        if (isPaused()) {
            return pausedDenial(propose.epoch());
        }
        if (context.follower.hasLiveLeader() && !state.follower.leader().equals(Optional.of(from))) {
            long wait = Math.max(0, context.follower.detectionDeadline() - now);
            return new VoteDenied(propose.epoch(), promised, true, wait);
        }
        if (propose.epoch() == promised && state.voter.promisedTo().equals(Optional.of(from))) {
            return promise(promised, propose.preVote()); // Duplicate request, or the reply was lost.
        }
        if (propose.epoch() <= promised) {
            return new VoteDenied(propose.epoch(), promised, false, 0);
        }
        if (propose.preVote()) {
            return promise(propose.epoch(), true);
        }
        Promise promise = promise(propose.epoch(), false);
        yieldTo(from, propose.epoch());
        update(state.voter.promisingTo(from));
        return promise;
    }

    /**
     * Drops this node's campaign and backs off, so that another node's campaign for a higher epoch can finish. It does
     * not back off for a node that has been removed from the cluster. That node learns of its removal from the promise
     * and ends its campaign, so waiting would only delay the election.
     */
    private void yieldTo(NodeId from, long epoch) {
        state.campaign = state.campaign.filter(campaign -> campaign.epoch() > epoch);
        // A leader does not prolong its wait. It may be the only node that can serve, and the other may never give up.
        boolean isWaitingLeader = state.leadership.isPresent() && now < state.backoff.backoffUntil();
        if (context.members.isMember(from) && !isWaitingLeader) {
            state.backoff = state.backoff.backoffUntil(now + electionTimeout());
        }
    }

    /** Promises the epoch and returns the reply. For a pre-vote, returns the same reply without changing any state. */
    Promise promise(long epoch, boolean preVote) {
        if (isPaused()) {
            throw new IllegalStateException("cannot promise epoch " + epoch + " while paused for the leader of epoch "
                    + state.voter.promised());
        }
        if (!preVote) {
            update(state.voter.promising(epoch, now));
        }
        var lastGrant = new LastGrant(state.voter.grantedEpoch(), now - state.voter.grantedAt());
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

    void onAccept(NodeId from, Accept accept) {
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
        update(state.voter
                .accepting(accept.epoch(), accept.lineage(), accept.memberSet(), now)
                .granting(accept.epoch(), now));
        context.leader.deposeBy(accept.epoch(), from);
        state.campaign = Optional.empty();
        if (isNewEpoch) {
            context.follower.accept(from, accept.lineage());
            onAccepted();
        } else {
            context.follower.onLeaderContact(from, accept.epoch());
        }
        sendGrant(from, accept.epoch(), accept.round());
    }

    void onRenew(NodeId from, Renew renew) {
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
        grant(renew.epoch());
        if (renew.leased()) {
            onDecided();
        }
        // A leader repeats its predecessor's set until it has issued one. That may be older than a set that was lost.
        if (state.inSync.isIssued()
                ? renew.inSync().isNewerThan(state.inSync)
                : renew.inSync().epoch() == renew.epoch()) {
            state.inSync = renew.inSync();
        }
        if (accepted == renew.epoch()) { // Only a voter that has accepted this epoch's leader may be paused.
            onPauseUpdate(renew.pause());
        }
        state.campaign = state.campaign.filter(campaign -> campaign.epoch() > renew.epoch());
        context.leader.deposeBy(renew.epoch(), from);
        if (!context.follower.trackFailingRenewals(renew)) {
            context.follower.onLeaderContact(from, renew.epoch());
        }
        sendGrant(from, renew.epoch(), renew.round());
    }

    private void sendGrant(NodeId leader, long epoch, long round) {
        context.send(
                leader,
                new Grant(
                        epoch,
                        round,
                        state.voter.accepted().epoch(),
                        state.localStatus,
                        state.voter.pause().serial(),
                        Optional.of(state.storedSerial(epoch))));
    }

    /** Records a grant, on which a lease for the epoch may be based from now on. */
    void grant(long epoch) {
        update(state.voter.granting(epoch, now));
    }

    /**
     * Replaces the voting state. If its persistent part changes, that part is written to disk before any later message
     * is sent.
     */
    void update(VotingState next) {
        Action.VoterState before = state.voter.voterState();
        state.voter = next;
        if (next.promised() > before.promised()) {
            onPromised();
        }
        if (!next.voterState().equals(before)) {
            context.members = context.membersOf(next.memberSet());
            state.localStatus = state.withKnownEpoch(state.localStatus);
            context.emit(Action.Persist.of(context.members.self(), next.voterState()));
        }
    }

    // ---------------------------------------------------------------- pause

    /** Returns whether this voter is paused, so that the leader of the promised epoch may serve without its grants. */
    boolean isPaused() {
        return now < state.voter.pausedUntil()
                && state.voter.pause().durationNanos() > 0
                && !state.follower.hasResigned(state.voter.promised());
    }

    /** Applies the pause that the accepted leader sent with a lease request. */
    void onPauseUpdate(Pause pause) {
        update(state.voter.withPauseUpdate(pause, now));
        if (isPaused()) { // Any campaign is still a pre-vote, as the promised epoch is the leader's.
            state.campaign = Optional.empty();
        }
    }

    /** Returns a paused voter's reply to a vote request. */
    private Paused pausedDenial(long epoch) {
        return new Paused(epoch, state.voter.promised(), state.voter.pausedUntil() - now, state.localStatus);
    }

    /** Ends the pause if its leader has resigned and has therefore stopped serving permanently. */
    void onResignation(long epoch) {
        Pause known = state.voter.pause();
        if (epoch >= state.voter.promised() && known.durationNanos() > 0) {
            release(known.ended());
        }
    }

    /** Ends the pause at the request of a former leader whose agent was restarted. */
    void onPauseEnded(NodeId from, PauseEnded ended) {
        context.observeEpoch(ended.epoch());
        boolean isFromLeader = state.voter.promised() == ended.epoch()
                && state.voter
                        .accepted()
                        .last()
                        .filter(last ->
                                last.epoch() == ended.epoch() && last.leader().equals(from))
                        .isPresent();
        if (isFromLeader && ended.serial() >= state.voter.pause().serial()) {
            release(new Pause(ended.serial(), 0, ""));
        }
    }

    void release(Pause ended) {
        update(state.voter.released(ended, now));
    }

    // ---------------------------------------------------------------- election timeout

    /** Counts a vote after this node has promised a higher epoch. */
    private void onPromised() {
        if (electionTimeout() < timing.maxElectionTimeoutNanos()) {
            state.undecidedVotes++;
        }
    }

    /**
     * Delays this node's next campaign after it has accepted an epoch. The new leader sends nothing while it persists
     * its own acceptance, and that silence must not trigger another election.
     */
    private void onAccepted() {
        if (state.undecidedVotes > 1) {
            state.backoff = state.backoff.backoffUntil(now + electionTimeout());
        }
    }

    /** Resets the timeout once the leader of the promised epoch holds a lease or has resigned. */
    void onDecided() {
        if (state.undecidedVotes > 1) {
            state.backoff = state.backoff.capBackoffAt(now + timing.electionTimeoutNanos());
        }
        state.undecidedVotes = 0;
    }
}

package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Pause;

/**
 * A node's state as a voter: its promise, its accepted lineage, its latest grant and its pause. Immutable. The promised
 * epoch never decreases; an attempt to lower it throws {@link IllegalStateException}.
 *
 * @param voterState the persistent state, which is written to disk before any reply is sent
 * @param promisedTo the node to which the promise was given, if still known
 * @param grantedEpoch the epoch of the latest grant; unknown after a restart, when it may have been any epoch
 * @param grantedAt the time of the latest grant; after a restart, assumed to be the start time
 * @param pausedUntil the time until which this voter refuses to vote if the persistent state contains a pause;
 *     otherwise the time at which the last pause ended
 */
record VotingState(
        VoterState voterState, Optional<NodeId> promisedTo, long grantedEpoch, long grantedAt, long pausedUntil) {
    /** Returns the state of a voter that is starting or restarting. */
    static VotingState started(VoterState voterState, long now) {
        return new VotingState(
                voterState,
                Optional.empty(),
                LastGrant.UNKNOWN,
                now,
                now + voterState.pause().durationNanos());
    }

    long promised() {
        return voterState.promised();
    }

    Lineage accepted() {
        return voterState.accepted();
    }

    MemberSet memberSet() {
        return voterState.memberSet();
    }

    Pause pause() {
        return voterState.pause();
    }

    /** Returns whether the given node is the leader of the latest epoch that this voter has accepted. */
    boolean hasAccepted(NodeId leader) {
        return accepted().last().filter(last -> last.leader().equals(leader)).isPresent();
    }

    VotingState promising(long epoch, long now) {
        return accepting(epoch, accepted(), memberSet(), now);
    }

    VotingState promisingTo(NodeId candidate) {
        return new VotingState(voterState, Optional.of(candidate), grantedEpoch, grantedAt, pausedUntil);
    }

    /**
     * Promises the epoch and accepts the lineage and membership. A higher epoch clears the pause and the recipient of
     * the promise, which belong to the previously promised epoch.
     */
    VotingState accepting(long epoch, Lineage lineage, MemberSet memberSet, long now) {
        if (epoch < promised()) {
            throw new IllegalStateException("the promised epoch must not decrease from " + promised() + " to " + epoch);
        }
        return epoch == promised()
                ? new VotingState(
                        new VoterState(epoch, lineage, memberSet, pause()),
                        promisedTo,
                        grantedEpoch,
                        grantedAt,
                        pausedUntil)
                : new VotingState(
                        new VoterState(epoch, lineage, memberSet, Pause.NONE),
                        Optional.empty(),
                        grantedEpoch,
                        grantedAt,
                        Math.min(pausedUntil, now));
    }

    /** Records a grant, on which a lease for the epoch may be based from now on. */
    VotingState granting(long epoch, long now) {
        return new VotingState(voterState, promisedTo, epoch, now, pausedUntil);
    }

    /**
     * Applies a pause update from the accepted leader. A pause duration counts from the time the leader sent it, so of
     * two updates with the same serial the voter keeps the earlier expiry. It persists the duration again only when
     * that has at least halved, to shorten the pause after a restart.
     */
    VotingState withPauseUpdate(Pause update, long now) {
        long until = now + update.durationNanos();
        if (update.serial() > pause().serial()) {
            return with(update, until);
        }
        if (update.serial() < pause().serial()) {
            return this;
        }
        boolean muchShorter = pause().durationNanos() > 0 && 2 * update.durationNanos() <= pause().durationNanos();
        return with(muchShorter ? update : pause(), Math.min(pausedUntil, until));
    }

    /** Ends the pause. */
    VotingState released(Pause ended, long now) {
        return with(ended, Math.min(pausedUntil, now));
    }

    private VotingState with(Pause pause, long until) {
        return new VotingState(
                new VoterState(promised(), accepted(), memberSet(), pause), promisedTo, grantedEpoch, grantedAt, until);
    }
}

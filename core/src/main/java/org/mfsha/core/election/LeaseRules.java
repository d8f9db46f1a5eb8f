package org.mfsha.core.election;

import org.mfsha.core.MemberSet;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LeaseDenied;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Pause;

/** Renews the leader's lease and ensures that the leader serves only while the lease is valid. */
final class LeaseRules {
    private LeaseRules() {}

    static void onGrant(Context context, NodeId from, Grant grant) {
        LeaderRules.leadershipAt(context, grant.epoch()).ifPresent(leadership -> {
            Lease lease =
                    recomputeExpiry(context, leadership, leadership.lease().granted(from, grant.round()));
            context.updateLeadership(leadership.withPeer(from, grant.status()).withLease(lease));
            if (lease.until() > leadership.lease().until()) {
                leaseRenewed(context);
            }
            PauseRules.onConfirmed(context, from, grant.pauseSerial());
            InSyncRules.onGrant(context, from, grant.round());
            if (grant.acceptedEpoch() < grant.epoch()) {
                resendAccept(context, from);
            }
            SwitchoverRules.continueSwitchover(context);
        });
    }

    static void onLeaseDenied(Context context, NodeId from, LeaseDenied denial) {
        context.observeEpoch(denial.promised());
        LeaderRules.leadershipAt(context, denial.epoch()).ifPresent(leadership -> {
            if (denial.promised() > leadership.epoch()) {
                context.updateLeadership(leadership.needingEpochBump());
            } else if (denial.promised() < leadership.epoch()) {
                resendAccept(context, from);
            }
        });
    }

    /** Sends the current epoch record to a voter that missed it. */
    private static void resendAccept(Context context, NodeId voter) {
        LeaderState next = nextRound(context, context.state.leadership.orElseThrow());
        long round = next.lease().round();
        context.send(
                voter, new Accept(next.epoch(), round, next.lineage(), context.state.localStatus, next.memberSet()));
    }

    static void leaseRenewed(Context context) {
        LeaderState leadership = context.state.leadership.orElseThrow();
        if (!leadership.holdsLease(context.now)) {
            return;
        }
        if (context.state.voter.promised() == leadership.epoch() && !leadership.needsEpochBump()) {
            ElectionTimeout.onDecided(context);
        }
        long until = leadership.servesUntil();
        if (leadership.stage() instanceof Stage.Elected) {
            // If this node has promised a higher epoch, it has reported to that campaign that nothing was served in
            // this epoch. That must remain true, so it must not start serving in this epoch.
            if (context.state.voter.promised() != leadership.epoch()) {
                return;
            }
            context.updateLeadership(leadership.withStage(new Stage.Starting()));
            MasterRules.onLocalStatus(context, context.state.localStatus);
            context.emit(new Action.StartServing(leadership.lineage(), until, isComplete(context, leadership)));
        } else if (leadership.suspended()) {
            context.updateLeadership(leadership.withSuspended(false));
            context.emit(new Action.Resume(until));
            context.log("the lease of epoch " + leadership.epoch()
                    + " was renewed after it had expired; resuming mfsmaster");
            // While suspended, this node may have promised its vote to a campaign that failed. It then needs an epoch
            // bump before this lease expires.
            context.state.backoff = context.state.backoff.capBackoffAt(until - context.timing.renewNanos());
        } else if (until == leadership.lease().until()) { // Otherwise the guard already has a later deadline.
            context.emit(new Action.ExtendLease(until));
        }
    }

    private static boolean isComplete(Context context, LeaderState leadership) {
        return context.state.hasAllAcked
                || leadership.lineage().latestLogStart().orElseThrow().reason().isLossless();
    }

    private static Lease recomputeExpiry(Context context, LeaderState leadership, Lease lease) {
        return lease.extendedTo(leaseUntil(context, leadership.memberSet(), lease.grants()));
    }

    static long leaseUntil(Context context, MemberSet memberSet, LeaseTracker grants) {
        Membership voters = context.membersOf(memberSet);
        return grants.restrictedTo(voters)
                .until(voters.quorum(), context.timing.leaseNanos())
                .orElse(context.now);
    }

    static void suspendWithoutLease(Context context, LeaderState leadership) {
        boolean serves = !(leadership.stage() instanceof Stage.Elected);
        if (serves && !leadership.suspended() && !leadership.holdsLease(context.now)) {
            context.updateLeadership(leadership.withSuspended(true));
            context.emit(new Action.Suspend());
            context.log("the lease of epoch " + leadership.epoch()
                    + " expired because no quorum renewed it; suspending mfsmaster");
            SwitchoverRules.cancelSwitchover(context, "the lease expired");
            PauseRules.cancelRequest(context, "the lease expired");
        }
    }

    static void renew(Context context) {
        LeaderState next = nextRound(context, context.state.leadership.orElseThrow());
        boolean leased = next.holdsLease(context.now);
        Pause pause = next.pauseState().toMessage(context.timing, context.now);
        if (context.state.voter.promised() == next.epoch()) { // Apply the pause to the local voter before sending it.
            VoterPauseRules.onPauseUpdate(context, pause);
            PauseRules.onConfirmed(context, context.members.self(), pause.serial());
        }
        context.broadcast(new Renew(
                next.epoch(),
                next.lease().round(),
                leased,
                context.state.localStatus,
                pause,
                InSyncRules.refresh(context)));
        if (context.members.peers().isEmpty()) {
            leaseRenewed(context);
        }
    }

    /**
     * Starts a new round of lease requests. This node grants its own request immediately, unless it has promised
     * another epoch.
     */
    private static LeaderState nextRound(Context context, LeaderState leadership) {
        Lease requested = leadership.lease().nextRound(context.now, context.now + renewInterval(context, leadership));
        boolean grantsOwnRequest = context.state.voter.promised() == leadership.epoch();
        if (grantsOwnRequest) {
            VoterRules.grant(context, leadership.epoch());
        }
        Lease lease = grantsOwnRequest ? requested.granted(context.members.self(), requested.round()) : requested;
        LeaderState updated = leadership.withLease(recomputeExpiry(context, leadership, lease));
        LeaderState next = grantsOwnRequest ? updated : updated.needingEpochBump();
        context.updateLeadership(next);
        return next;
    }

    /**
     * Returns the renewal interval. It is shorter while a switchover target catches up, because grants carry the
     * target's position and clients are blocked in the meantime.
     */
    private static long renewInterval(Context context, LeaderState leadership) {
        boolean eager = leadership.stage() instanceof Stage.AwaitingSuccessor;
        return eager ? context.timing.renewNanos() / 10 : context.timing.renewNanos();
    }
}

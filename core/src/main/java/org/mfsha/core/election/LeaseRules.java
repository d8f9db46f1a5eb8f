package org.mfsha.core.election;

import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Roster;
import org.mfsha.core.election.Leadership.Stage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.Refusal;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Pause;

/** How a leader keeps its lease, and serves only under it. */
final class LeaseRules {
    private LeaseRules() {}

    static void onGrant(Context context, NodeId from, Grant grant) {
        LeaderRules.of(context, grant.epoch()).ifPresent(leadership -> {
            Lease lease = counted(context, leadership, leadership.lease().granted(from, grant.round()));
            context.lead(leadership.withPeer(from, grant.report()).withLease(lease));
            if (lease.until() > leadership.lease().until()) {
                leaseRenewed(context);
            }
            PauseRules.onConfirmed(context, from, grant.pauseSerial());
            InSyncRules.onHeard(context, from, grant.round());
            if (grant.acceptedEpoch() < grant.epoch()) {
                tellEpoch(context, from);
            }
            HandoverRules.continueHandover(context);
        });
    }

    static void onRefusal(Context context, NodeId from, Refusal refusal) {
        context.seen(refusal.promised());
        LeaderRules.of(context, refusal.epoch()).ifPresent(leadership -> {
            if (refusal.promised() > leadership.epoch()) {
                context.lead(leadership.needingNewNumber());
            } else if (refusal.promised() < leadership.epoch()) {
                tellEpoch(context, from);
            }
        });
    }

    /** A voter missed the epoch's record. */
    private static void tellEpoch(Context context, NodeId voter) {
        Leadership next = nextRound(context, context.state.leadership.orElseThrow());
        long round = next.lease().round();
        context.send(voter, new Accept(next.epoch(), round, next.lineage(), context.state.self, next.roster()));
    }

    static void leaseRenewed(Context context) {
        Leadership leadership = context.state.leadership.orElseThrow();
        if (!leadership.holdsLease(context.now)) {
            return;
        }
        if (context.state.voter.promised() == leadership.epoch() && !leadership.needsNewNumber()) {
            ElectionTimeout.decided(context);
        }
        long until = leadership.servesUntil();
        if (leadership.stage() instanceof Stage.Elected) {
            // Else some bidder was told that nothing was served in this epoch. That must stay true: not under this
            // number.
            if (context.state.voter.promised() != leadership.epoch()) {
                return;
            }
            context.lead(leadership.in(new Stage.Starting()));
            MasterRules.onReport(context, context.state.self);
            context.act(new Action.StartServing(leadership.lineage(), until, isComplete(context, leadership)));
        } else if (leadership.suspended()) {
            context.lead(leadership.withSuspended(false));
            context.act(new Action.Resume(until));
            context.note("the lease of epoch " + leadership.epoch() + " is back: going on");
            // It may have promised its vote meanwhile, to somebody who did not win. A new number is needed before this
            // lease ends.
            context.state.candidacy = context.state.candidacy.quietNoLongerThan(until - context.timing.renewNanos());
        } else if (until == leadership.lease().until()) { // Else the dead-man's switch knows of a later end already.
            context.act(new Action.ExtendLease(until));
        }
    }

    private static boolean isComplete(Context context, Leadership leadership) {
        return context.state.vouched
                || leadership.lineage().beginning().orElseThrow().reason().leavesNothingBehind();
    }

    private static Lease counted(Context context, Leadership leadership, Lease lease) {
        return lease.runningUntil(leaseUntil(context, leadership.roster(), lease.grants()));
    }

    static long leaseUntil(Context context, Roster roster, LeaseTracker grants) {
        Membership voters = context.membersOf(roster);
        return grants.of(voters)
                .until(voters.majority(), context.timing.leaseNanos())
                .orElse(context.now);
    }

    static void suspendWithoutLease(Context context, Leadership leadership) {
        boolean serves = !(leadership.stage() instanceof Stage.Elected);
        if (serves && !leadership.suspended() && !leadership.holdsLease(context.now)) {
            context.lead(leadership.withSuspended(true));
            context.act(new Action.Suspend());
            context.note("the lease of epoch " + leadership.epoch() + " ran out: suspended");
            HandoverRules.callOffHandover(context, "the lease ran out");
            PauseRules.callOff(context, "the lease ran out");
        }
    }

    static void renew(Context context) {
        Leadership next = nextRound(context, context.state.leadership.orElseThrow());
        boolean leased = next.holdsLease(context.now);
        Pause word = next.pausing().word(context.timing, context.now);
        if (context.state.voter.promised() == next.epoch()) { // What it asks of others this voter does itself, first.
            HoldRules.hear(context, word);
            PauseRules.onConfirmed(context, context.members.self(), word.serial());
        }
        context.broadcast(new Renew(
                next.epoch(), next.lease().round(), leased, context.state.self, word, InSyncRules.word(context)));
        if (context.members.peers().isEmpty()) {
            leaseRenewed(context);
        }
    }

    /** A new round of requests; this node answers its own at once, if it may. */
    private static Leadership nextRound(Context context, Leadership leadership) {
        Lease asked = leadership.lease().asked(context.now, context.now + renewPause(context, leadership));
        boolean grants = context.state.voter.promised() == leadership.epoch();
        if (grants) {
            VoterRules.grant(context, leadership.epoch());
        }
        Lease lease = grants ? asked.granted(context.members.self(), asked.round()) : asked;
        Leadership asking = leadership.withLease(counted(context, leadership, lease));
        Leadership next = grants ? asking : asking.needingNewNumber();
        context.lead(next);
        return next;
    }

    /** While a successor catches up its answers are awaited eagerly: the clients are being held. */
    private static long renewPause(Context context, Leadership leadership) {
        boolean eager = leadership.stage() instanceof Stage.AwaitingSuccessor;
        return eager ? context.timing.renewNanos() / 10 : context.timing.renewNanos();
    }
}

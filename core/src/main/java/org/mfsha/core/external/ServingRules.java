package org.mfsha.core.external;

import java.util.Optional;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.external.ExternalMessage.Announcement;
import org.mfsha.core.external.Stage.Idle;
import org.mfsha.core.external.Stage.Leading;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Runs the leader under external election: renews its lease, handles suspension, and resolves conflicts with another
 * leader.
 */
final class ServingRules {
    /**
     * In a conflict between two leaders, the one with the later epoch yields if it is behind by more than this many
     * entries.
     */
    private static final long FAR_AHEAD_ENTRIES = 1_000;

    private ServingRules() {}

    static void tick(ExternalContext context, Leading leading) {
        switch (leading.phase()) {
            case SUSPENDED -> tryResume(context, leading);
            case SWITCHING_OVER, SALVAGING -> DemotionRules.tick(context, leading);
            default -> serve(context, leading);
        }
    }

    static void onLocalStatus(ExternalContext context, ReplicaStatus status) {
        context.state.localStatus =
                context.state.stage instanceof Leading leading ? status.servingIn(leading.epoch()) : status;
    }

    static void onListening(ExternalContext context, Event.MasterListening event) {
        context.state.leading(event.epoch()).ifPresent(leading -> {
            Leading listening = leading.listening();
            context.state.stage = leading.phase() == LeaderStage.STARTING
                    ? listening.withPhase(LeaderStage.SERVING, Long.MAX_VALUE).leased(leading.leaseUntil(), context.now)
                    : listening;
        });
    }

    /** Returns whether the leader must stop if the virtual IP is missing for longer than the settle time. */
    static boolean needsVirtualIp(Leading leading) {
        return leading.phase() == LeaderStage.STARTING || leading.phase() == LeaderStage.SERVING;
    }

    private static void serve(ExternalContext context, Leading leading) {
        if (context.now >= leading.leaseUntil()) {
            suspend(context, leading);
            return;
        }
        renew(context, leading);
        if (!context.state.hasVirtualIp && context.now >= context.state.virtualIpLostAt + context.settleNanos) {
            DemotionRules.stop(context, (Leading) context.state.stage, "the virtual IP was removed from this node");
        }
    }

    static void renew(ExternalContext context, Leading leading) {
        if (context.now >= leading.renewAt()) {
            long leaseUntil = context.now + context.timing.leaseNanos();
            context.state.stage = leading.leased(leaseUntil, context.now + context.timing.renewNanos());
            context.emit(new Action.ExtendLease(leaseUntil));
            // Announce the epoch only once it serves. If this host failed before that, the other nodes would consider
            // the epoch's entries missing.
            if (leading.hasListened()) {
                context.broadcast(announcement(context, leading));
            }
        }
    }

    private static Announcement announcement(ExternalContext context, Leading leading) {
        return new Announcement(leading.lineage(), context.state.localStatus);
    }

    // ---------------------------------------------------------------- after the agent has stalled

    /**
     * Suspends the leader after the agent has stalled beyond the guard's deadline. Another node may be the leader by
     * now.
     */
    private static void suspend(ExternalContext context, Leading leading) {
        context.log("the lease expired because the agent stalled; suspending mfsmaster");
        context.emit(new Action.Suspend());
        context.state.stage = leading.withPhase(LeaderStage.SUSPENDED, context.now + context.settleNanos);
        // All information from before the stall is stale.
        context.state.hasVirtualIp = false;
        context.state.virtualIpLostAt = context.now;
        context.state.poll = Optional.empty();
        PeerPollRules.sendRequest(context);
    }

    private static void tryResume(ExternalContext context, Leading leading) {
        ExternalState state = context.state;
        boolean timedOut = context.now >= leading.phaseEnd();
        if (state.poll.stream().anyMatch(poll -> hasLaterEpoch(poll, leading))) {
            DemotionRules.stop(context, leading, "another node has served while this node was suspended");
        } else if (state.hasVirtualIp
                && PromotionRules.serving(state).isEmpty()
                && (timedOut || PromotionRules.isPollComplete(context, 0))) {
            long leaseUntil = context.now + context.timing.leaseNanos();
            context.log("this node has the virtual IP and no other node is serving; resuming mfsmaster");
            state.stage = leading.withPhase(
                            leading.hasListened() ? LeaderStage.SERVING : LeaderStage.STARTING, Long.MAX_VALUE)
                    .leased(leaseUntil, context.now);
            context.emit(new Action.Resume(leaseUntil));
        } else if (timedOut) {
            DemotionRules.stop(context, leading, "another node has the virtual IP or is serving");
        }
    }

    private static boolean hasLaterEpoch(PeerPoll poll, Leading leading) {
        return poll.responses().values().stream()
                .anyMatch(timed -> timed.response().accepted().epoch() > leading.epoch());
    }

    // ---------------------------------------------------------------- two leaders

    /**
     * Resolves a conflict with another leader. The leader with the later epoch stays, and the other becomes its
     * standby. The exception is a later leader that is far behind: it was promoted on a host that had been down for a
     * long time and could not reach any other node.
     */
    static void resolveConflict(ExternalContext context, Leading leading, Announcement other) {
        long entriesAhead = context.state.localStatus.position().version()
                - other.status().position().version();
        if (other.epoch() < leading.epoch()) {
            if (leading.hasListened()) {
                context.send(other.leader(), announcement(context, leading));
            }
        } else if (entriesAhead > FAR_AHEAD_ENTRIES && leading.phase() == LeaderStage.SERVING) {
            bumpEpoch(context, leading);
        } else {
            String reason = other.leader() + " is the leader of the later epoch " + other.epoch();
            context.log("two masters are serving: " + reason + "; stopping mfsmaster on this node");
            context.emit(new Action.StopServing(leading.epoch(), reason));
            context.state.stage = new Idle();
        }
    }

    /**
     * Bumps the epoch after a node has reported a later epoch in which no node is serving, so that the reporting node
     * can follow this leader.
     */
    static void onOutdated(ExternalContext context, long epoch) {
        if (context.state.stage instanceof Leading leading
                && leading.phase() == LeaderStage.SERVING
                && leading.epoch() < epoch) {
            bumpEpoch(context, leading);
        }
    }

    private static void bumpEpoch(ExternalContext context, Leading leading) {
        long epoch = context.nextEpoch();
        var lineage = leading.lineage()
                .followedBy(new EpochRecord(
                        epoch, context.members.self(), EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP));
        context.log("another node reported an epoch later than " + leading.epoch()
                + ", but that epoch has no leader or is far behind; continuing to serve in epoch " + epoch);
        context.persist(new VoterState(epoch, lineage));
        context.observeEpoch(epoch);
        context.state.stage = leading.withEpochBump(lineage, context.now);
        context.emit(new Action.BumpEpoch(lineage));
    }
}

package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;

/** Manages the life cycle of a leadership: its start, its timeouts and its end. */
final class LeaderRules {
    private LeaderRules() {}

    /** Starts a leadership, or completes an epoch bump, after a quorum has accepted this node's epoch. */
    static void elected(Context context, Lineage lineage, long round, LeaseTracker grants) {
        NodeState state = context.state;
        MemberSet memberSet = state.voter.memberSet();
        long until = LeaseRules.leaseUntil(context, memberSet, grants);
        var lease = new Lease(grants, until, round, context.now + context.timing.renewNanos());
        state.follower =
                state.follower.withoutLeader().withContact(context.members.self(), lineage.epoch(), context.now);
        state.backoff = state.backoff.reset(context.now);
        if (state.leadership.isPresent()) {
            LeaderState bumped = state.leadership.get().withEpochBump(lineage, memberSet, lease);
            context.updateLeadership(bumped);
            boolean gateOpen = !(bumped.stage() instanceof Stage.Elected);
            if (gateOpen) { // Before the gate opens, the log must not be labelled with an epoch that has not served.
                context.emit(new Action.BumpEpoch(lineage));
            }
        } else {
            var startPosition = new Position(
                    lineage.withoutLast().epoch(), state.localStatus.position().version());
            state.leadership = Optional.of(LeaderState.elected(lineage, memberSet, startPosition, lease));
        }
        LeaseRules.leaseRenewed(context);
    }

    static void tick(Context context) {
        context.state.leadership.ifPresent(leadership -> PauseRules.tick(context, leadership));
        context.state.leadership.ifPresent(leadership -> LeaseRules.suspendWithoutLease(context, leadership));
        context.state
                .leadership
                .filter(leadership -> context.now >= leadership.lease().renewAt())
                .ifPresent(_ -> LeaseRules.renew(context));
        context.state.leadership.ifPresent(leadership -> checkStageDeadline(context, leadership));
        context.state.resignationNotice.ifPresent(notice -> ResignationRules.repeat(context, notice));
    }

    private static void checkStageDeadline(Context context, LeaderState leadership) {
        switch (leadership.stage()) {
            case Stage.Draining(NodeId _, long deadline)
            when context.now >= deadline ->
                SwitchoverRules.cancelSwitchover(context, "could not collect the last changelog entries in time");
            case Stage.AwaitingSuccessor(NodeId target, Position _, long deadline)
            when context.now >= deadline ->
                SwitchoverRules.cancelSwitchover(context, target + " did not catch up in time");
            case Stage.Salvaging(long deadline)
            when context.now >= deadline ->
                ResignationRules.resign(
                        context,
                        leadership,
                        MasterRules.salvageableEnd(context, leadership),
                        Optional.empty(),
                        "the leader's mfsmaster exited or was killed");
            default -> {}
        }
    }

    /** Ends this node's leadership, if any, because another node is the leader of a later epoch. */
    static void deposeBy(Context context, long epoch, NodeId leader) {
        context.state
                .leadership
                .filter(leadership -> leadership.epoch() < epoch)
                .ifPresent(leadership -> {
                    context.state.leadership = Optional.empty();
                    context.state.follower = context.state.follower.withoutLeader();
                    context.emit(
                            new Action.StopServing(leadership.epoch(), leader + " is the leader of epoch " + epoch));
                });
    }

    /**
     * Ends this node's leadership permanently because a later epoch was accepted, even if its leader is unreachable.
     */
    static void stepDown(Context context, String reason) {
        context.state.leadership.ifPresent(leadership -> {
            context.state.leadership = Optional.empty();
            context.state.follower = context.state.follower.withoutLeader();
            context.state.campaign = Optional.empty();
            context.emit(new Action.StopServing(leadership.epoch(), reason));
        });
    }

    /**
     * Returns the error message for a command that only the leader can execute.
     *
     * @param noLeaderMessage the message to return if there is no leader
     */
    static String notLeaderMessage(Context context, String noLeaderMessage) {
        return context.state
                .follower
                .leader()
                .map(leader -> "this node is not the leader: run the command on " + leader)
                .orElse(noLeaderMessage);
    }

    /**
     * Returns the current leadership if the given epoch belongs to it. Events about mfsmaster may carry an epoch from
     * before an epoch bump.
     */
    static Optional<LeaderState> leadershipIncluding(Context context, long epoch) {
        return context.state.leadership.filter(leadership -> leadership.includesEpoch(epoch));
    }

    static Optional<LeaderState> leadershipAt(Context context, long epoch) {
        return context.state.leadership.filter(leadership -> leadership.epoch() == epoch);
    }
}

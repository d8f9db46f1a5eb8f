package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LeaseDenied;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Message.Resign;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.Resignation;

/**
 * The leader role, from the election to the resignation. Renews the lease, ensures that mfsmaster serves only while the
 * lease is valid, and handles the failure of mfsmaster. Delegates to {@link Switchover}, {@link Failback},
 * {@link MembershipChange} and {@link InSyncTracker}.
 */
final class Leader extends Role {
    final Switchover switchover;
    final Failback failback;
    final MembershipChange membershipChange;
    final InSyncTracker inSyncTracker;

    Leader(Context context) {
        super(context);
        this.switchover = new Switchover(context);
        this.failback = new Failback(context);
        this.membershipChange = new MembershipChange(context);
        this.inSyncTracker = new InSyncTracker(context);
    }

    /** Starts a leadership, or completes an epoch bump, after a quorum has accepted this node's epoch. */
    void elected(Lineage lineage, long round, LeaseTracker grants) {
        MemberSet memberSet = state.voter.memberSet();
        long until = leaseUntil(memberSet, grants);
        var lease = new Lease(grants, until, round, now + timing.renewNanos());
        state.follower = state.follower.withoutLeader().withContact(context.members.self(), lineage.epoch(), now);
        state.backoff = state.backoff.reset(now);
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
            failback.reset();
        }
        leaseRenewed();
    }

    void tick() {
        state.leadership.ifPresent(context.pause::tick);
        state.leadership.ifPresent(this::suspendWithoutLease);
        state.leadership
                .filter(leadership -> now >= leadership.lease().renewAt())
                .ifPresent(_ -> renew());
        state.leadership.ifPresent(this::checkStageDeadline);
        state.resignationNotice.ifPresent(this::repeatAnnouncement);
        context.pause.endAsFormerLeader();
    }

    private void checkStageDeadline(LeaderState leadership) {
        switch (leadership.stage()) {
            case Stage.Draining(NodeId _, long deadline)
            when now >= deadline -> switchover.cancel("could not collect the last changelog entries in time");
            case Stage.AwaitingSuccessor(NodeId target, Position _, long deadline)
            when now >= deadline -> switchover.cancel(target + " did not catch up in time");
            case Stage.Resigning stage when now >= stage.deadline() -> switchover.resignIfDecided();
            case Stage.Salvaging(long deadline)
            when now >= deadline ->
                resign(
                        leadership,
                        salvageableEnd(leadership),
                        Optional.empty(),
                        "the leader's mfsmaster exited or was killed");
            default -> {}
        }
    }

    /** Returns the time of this role's next timeout, or {@link #NEVER}. */
    long nextDeadline() {
        return Math.min(
                state.leadership.map(Leader::leadershipDeadline).orElse(NEVER),
                state.resignationNotice
                        .map(notice -> Math.min(notice.nextAt(), notice.until()))
                        .orElse(NEVER));
    }

    private static long leadershipDeadline(LeaderState leadership) {
        long next =
                Math.min(leadership.lease().renewAt(), stageDeadline(leadership).orElse(NEVER));
        next = Math.min(next, PauseControl.deadline(leadership.pauseState()).orElse(NEVER));
        boolean serves = !leadership.suspended() && !(leadership.stage() instanceof Stage.Elected);
        return serves ? Math.min(next, leadership.servesUntil()) : next;
    }

    private static Optional<Long> stageDeadline(LeaderState leadership) {
        return switch (leadership.stage()) {
            case Stage.Draining(NodeId _, long deadline) -> Optional.of(deadline);
            case Stage.AwaitingSuccessor(NodeId _, var _, long deadline) -> Optional.of(deadline);
            case Stage.Resigning stage -> Optional.of(stage.deadline());
            case Stage.Salvaging(long deadline) -> Optional.of(deadline);
            default -> Optional.empty();
        };
    }

    /**
     * Returns the error message for a command that only the leader can execute.
     *
     * @param noLeaderMessage the message to return if there is no leader
     */
    String notLeaderMessage(String noLeaderMessage) {
        return state.follower
                .leader()
                .map(leader -> "this node is not the leader: run the command on " + leader)
                .orElse(noLeaderMessage);
    }

    // ---------------------------------------------------------------- lease

    /** Starts, resumes or extends the service if the lease is valid. */
    private void leaseRenewed() {
        LeaderState leadership = state.leadership.orElseThrow();
        if (!leadership.holdsLease(now)) {
            return;
        }
        if (state.voter.promised() == leadership.epoch() && !leadership.needsEpochBump()) {
            context.voter.onDecided();
        }
        long until = leadership.servesUntil();
        if (leadership.stage() instanceof Stage.Elected) {
            // If this node has promised a higher epoch, it has reported to that campaign that nothing was served in
            // this epoch. That must remain true, so it must not start serving in this epoch.
            if (state.voter.promised() != leadership.epoch()) {
                return;
            }
            context.updateLeadership(leadership.withStage(new Stage.Starting()));
            state.updateLocalStatus(state.localStatus);
            context.emit(new Action.StartServing(leadership.lineage(), until, isComplete(leadership)));
        } else if (leadership.suspended()) {
            context.updateLeadership(leadership.withSuspended(false));
            context.emit(new Action.Resume(until));
            context.log("the lease of epoch " + leadership.epoch()
                    + " was renewed after it had expired; resuming mfsmaster");
            // While suspended, this node may have promised its vote to a campaign that failed. It then needs an epoch
            // bump before this lease expires.
            state.backoff = state.backoff.capBackoffAt(until - timing.renewNanos());
            inSyncTracker.onResumed();
        } else if (until == leadership.lease().until()) { // Otherwise the guard already has a later deadline.
            context.emit(new Action.ExtendLease(until));
        }
    }

    private boolean isComplete(LeaderState leadership) {
        return state.hasAllAcked
                || leadership.lineage().latestLogStart().orElseThrow().reason().isLossless();
    }

    void renew() {
        LeaderState leadership = state.leadership.orElseThrow();
        LeaderState next = nextRound(leadership, now + renewInterval(leadership));
        boolean leased = next.holdsLease(now);
        Pause pause = next.pauseState().toMessage(timing, now);
        InSyncSet inSync = inSyncTracker.refresh();
        if (state.voter.promised() == next.epoch()) { // Apply the pause to the local voter before sending it.
            context.voter.onPauseUpdate(pause);
            context.pause.onConfirmed(context.members.self(), pause.serial());
        }
        // Remote standbys learn of the leader in this way. Their grants do not count.
        context.send(
                context.members.followers(),
                new Renew(next.epoch(), next.lease().round(), leased, state.localStatus, pause, inSync));
        if (context.members.peers().isEmpty()) {
            leaseRenewed();
        }
        failback.check();
    }

    /**
     * Starts a new round of lease requests. This node grants its own request immediately, unless it has promised
     * another epoch.
     *
     * @param renewAt the time of the next request to all nodes
     */
    private LeaderState nextRound(LeaderState leadership, long renewAt) {
        Lease requested = leadership.lease().nextRound(now, renewAt);
        boolean grantsOwnRequest = state.voter.promised() == leadership.epoch();
        if (grantsOwnRequest) {
            context.voter.grant(leadership.epoch());
        }
        Lease lease = grantsOwnRequest ? requested.granted(context.members.self(), requested.round()) : requested;
        LeaderState updated = leadership.withLease(recomputeExpiry(leadership, lease));
        LeaderState next = grantsOwnRequest ? updated : updated.needingEpochBump();
        context.updateLeadership(next);
        return next;
    }

    /**
     * Returns the renewal interval. It is shorter while a switchover target catches up, because grants carry the
     * target's position and clients are blocked in the meantime. The same applies while voters store an in-sync set.
     */
    private long renewInterval(LeaderState leadership) {
        if (leadership.stage() instanceof Stage.AwaitingSuccessor) {
            return timing.renewNanos() / 10;
        }
        return inSyncTracker.isResponseDue() && !leadership.suspended() ? timing.retryNanos() : timing.renewNanos();
    }

    void onGrant(NodeId from, Grant grant) {
        state.leadershipAt(grant.epoch()).ifPresent(leadership -> {
            Lease lease = recomputeExpiry(leadership, leadership.lease().granted(from, grant.round()));
            context.updateLeadership(leadership.withPeer(from, grant.status()).withLease(lease));
            if (lease.until() > leadership.lease().until()) {
                leaseRenewed();
            }
            inSyncTracker.onGrant(from, grant);
            context.pause.onConfirmed(from, grant.pauseSerial());
            if (grant.acceptedEpoch() < grant.epoch()) {
                resendAccept(from);
            }
            switchover.tryComplete();
        });
    }

    void onLeaseDenied(NodeId from, LeaseDenied denial) {
        context.observeEpoch(denial.promised());
        state.leadershipAt(denial.epoch()).ifPresent(leadership -> {
            if (denial.promised() > leadership.epoch()) {
                context.updateLeadership(leadership.needingEpochBump());
            } else if (denial.promised() < leadership.epoch()) {
                resendAccept(from);
            }
        });
    }

    /**
     * Sends the current epoch record to a node that missed it. This must not postpone the next renewal: a distant node
     * denies many requests before the record arrives, and the lease would expire.
     */
    private void resendAccept(NodeId voter) {
        LeaderState leadership = state.leadership.orElseThrow();
        LeaderState next = nextRound(leadership, leadership.lease().renewAt());
        long round = next.lease().round();
        context.send(voter, new Accept(next.epoch(), round, next.lineage(), state.localStatus, next.memberSet()));
    }

    private Lease recomputeExpiry(LeaderState leadership, Lease lease) {
        return lease.extendedTo(leaseUntil(leadership.memberSet(), lease.grants()));
    }

    private long leaseUntil(MemberSet memberSet, LeaseTracker grants) {
        Membership voters = context.membersOf(memberSet);
        return grants.restrictedTo(voters)
                .until(voters.quorum(), timing.leaseNanos())
                .orElse(now);
    }

    private void suspendWithoutLease(LeaderState leadership) {
        boolean serves = !(leadership.stage() instanceof Stage.Elected);
        if (serves && !leadership.suspended() && !leadership.holdsLease(now)) {
            context.updateLeadership(leadership.withSuspended(true));
            context.emit(new Action.Suspend());
            context.log("the lease of epoch " + leadership.epoch()
                    + " expired because no quorum renewed it; suspending mfsmaster");
            switchover.cancel("the lease expired");
            context.pause.cancelRequest("the lease expired");
        }
    }

    // ---------------------------------------------------------------- mfsmaster

    void onListening(Event.MasterListening event) {
        state.leadershipIncluding(event.epoch())
                .filter(leadership -> leadership.stage() instanceof Stage.Starting)
                .ifPresent(leadership -> context.updateLeadership(leadership.withStage(new Stage.Serving())));
    }

    void onFailed(Event.MasterFailed event) {
        Optional<LeaderState> served = state.leadershipIncluding(event.epoch());
        if (served.filter(leadership -> !(leadership.stage() instanceof Stage.Starting))
                .isPresent()) {
            onLost(new Event.MasterLost(event.epoch(), event.reason()));
            return;
        }
        served.ifPresent(leadership -> {
            context.log("could not start mfsmaster in epoch " + leadership.epoch() + ": " + event.reason());
            resign(leadership, leadership.startPosition(), Optional.empty(), event.reason());
        });
    }

    void onLost(Event.MasterLost event) {
        state.leadershipIncluding(event.epoch()).filter(Leader::hasMaster).ifPresent(leadership -> {
            context.log("mfsmaster of epoch " + leadership.epoch() + " is no longer running: " + event.reason());
            if (leadership.pauseState().isInForce(now)) {
                context.updateLeadership(leadership.withStage(new Stage.Down(event.reason())));
                context.pause.cancelRequest("mfsmaster is no longer running");
            } else {
                context.pause.cancelRequest("mfsmaster is no longer running");
                salvage();
            }
        });
    }

    private static boolean hasMaster(LeaderState leadership) {
        return !(leadership.stage() instanceof Stage.Salvaging || leadership.stage() instanceof Stage.Down);
    }

    private void salvage() {
        LeaderState leadership = state.leadership.orElseThrow();
        long deadline = now + timing.switchoverNanos();
        context.updateLeadership(leadership.withStage(new Stage.Salvaging(deadline)));
        context.emit(new Action.Salvage(leadership.epoch()));
    }

    void onHangs(Event.MasterHangs event) {
        state.leadershipIncluding(event.epoch()).filter(Leader::hasMaster).ifPresent(leadership -> {
            PauseState pauseState = leadership.pauseState();
            if (!pauseState.isInForce(now)) {
                context.emit(new Action.KillMaster(leadership.epoch(), event.reason()));
            } else if (pauseState.ignoredHang().isEmpty()) {
                context.log("mfsmaster is not responding, but is not killed because the cluster is paused: "
                        + event.reason());
                state.leadership =
                        Optional.of(leadership.withPauseState(pauseState.ignoringHang(Optional.of(event.reason()))));
            }
        });
    }

    void onResponsive(Event.MasterResponsive event) {
        state.leadershipIncluding(event.epoch())
                .ifPresent(leadership -> state.leadership = Optional.of(
                        leadership.withPauseState(leadership.pauseState().ignoringHang(Optional.empty()))));
    }

    /**
     * Handles a failure of mfsmaster that occurred during a pause, now that the pause has ended. If mfsmaster has
     * exited, its last entries are salvaged. A hang needs no action here, because it is reported again while it lasts.
     */
    void runDeferredActions() {
        if (state.leadership.orElseThrow().stage() instanceof Stage.Down) {
            salvage();
        }
    }

    void onSalvaged(Event.Salvaged event) {
        state.leadershipIncluding(event.epoch())
                .filter(leadership -> leadership.stage() instanceof Stage.Salvaging)
                .ifPresent(leadership -> resign(
                        leadership,
                        endOfService(leadership, event),
                        Optional.empty(),
                        "the leader's mfsmaster exited or was killed"));
    }

    /**
     * Returns the log position to announce in the resignation. The epoch has served clients, so the position must be in
     * this epoch even if none of its entries remain on this node's disk.
     */
    private Position endOfService(LeaderState leadership, Event.Salvaged event) {
        return leadership.includesEpoch(event.end().epoch()) ? event.end() : salvageableEnd(leadership);
    }

    /** Returns the last known log position, which is used if the salvage yields no position in time. */
    private Position salvageableEnd(LeaderState leadership) {
        return new Position(leadership.epoch(), state.localStatus.position().version());
    }

    // ---------------------------------------------------------------- end of the leadership

    /** Ends this node's leadership, if any, because another node is the leader of a later epoch. */
    void deposeBy(long epoch, NodeId leader) {
        state.leadership.filter(leadership -> leadership.epoch() < epoch).ifPresent(leadership -> {
            state.leadership = Optional.empty();
            state.follower = state.follower.withoutLeader();
            context.emit(new Action.StopServing(leadership.epoch(), leader + " is the leader of epoch " + epoch));
        });
    }

    /**
     * Ends this node's leadership permanently because a later epoch was accepted, even if its leader is unreachable.
     */
    void stepDown(String reason) {
        state.leadership.ifPresent(leadership -> {
            state.leadership = Optional.empty();
            state.follower = state.follower.withoutLeader();
            state.campaign = Optional.empty();
            context.emit(new Action.StopServing(leadership.epoch(), reason));
        });
    }

    void resign(LeaderState leadership, Position end, Optional<NodeId> successor, String reason) {
        context.emit(new Action.StopServing(leadership.epoch(), reason));
        Position last = leadership.lineage().normalise(end);
        var resignation =
                new Resignation(leadership.epoch(), context.members.self(), last, successor, successor.isPresent());
        state.leadership = Optional.empty();
        state.campaign = Optional.empty();
        context.follower.onResignation(resignation);
        announce(new Resign(resignation));
    }

    /**
     * An announcement that a former leader repeats.
     *
     * @param message the message stating that the node has stopped serving
     */
    record Notice(Message message, long nextAt, long until) {}

    /** Broadcasts a message stating that this former leader has stopped serving, and schedules its repetition. */
    void announce(Message message) {
        context.broadcast(message);
        long until = now + 4 * timing.leaseNanos();
        state.resignationNotice = Optional.of(new Notice(message, now + timing.retryNanos(), until));
    }

    /**
     * Repeats the announcement, which may have been lost, until there is a new leader or all nodes would have detected
     * the silence anyway.
     */
    private void repeatAnnouncement(Notice notice) {
        if (now >= notice.until() || state.follower.epoch() > notice.message().epoch()) {
            state.resignationNotice = Optional.empty();
        } else if (now >= notice.nextAt()) {
            context.broadcast(notice.message());
            state.resignationNotice =
                    Optional.of(new Notice(notice.message(), now + timing.retryNanos(), notice.until()));
        }
    }
}

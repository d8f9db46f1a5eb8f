package org.mfsha.core.external;

import java.util.Optional;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.external.ExternalMessage.Announcement;
import org.mfsha.core.external.Stage.Idle;
import org.mfsha.core.external.Stage.Leading;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;

/**
 * The leader role under external election: renews the lease, handles suspension, and resolves conflicts with another
 * leader. After a demotion or the loss of mfsmaster, the leader reads all entries that mfsmaster has written before it
 * resigns.
 */
final class ExternalLeader extends ExternalRole {
    /**
     * In a conflict between two leaders, the one with the later epoch yields if it is behind by more than this many
     * entries.
     */
    private static final long FAR_AHEAD_ENTRIES = 1_000;

    ExternalLeader(ExternalContext context) {
        super(context);
    }

    void tick(Leading leading) {
        switch (leading.phase()) {
            case SUSPENDED -> tryResume(leading);
            case SWITCHING_OVER, SALVAGING -> continueStopping(leading);
            default -> serve(leading);
        }
    }

    void onLocalStatus(ReplicaStatus status) {
        state.localStatus = state.stage instanceof Leading leading ? status.servingIn(leading.epoch()) : status;
    }

    void onListening(Event.MasterListening event) {
        state.leading(event.epoch()).ifPresent(leading -> {
            Leading listening = leading.listening();
            state.stage = leading.phase() == LeaderStage.STARTING
                    ? listening.withPhase(LeaderStage.SERVING, Long.MAX_VALUE).leased(leading.leaseUntil(), now)
                    : listening;
        });
    }

    /** Returns whether the leader must stop if the virtual IP is missing for longer than the settle time. */
    static boolean needsVirtualIp(Leading leading) {
        return leading.phase() == LeaderStage.STARTING || leading.phase() == LeaderStage.SERVING;
    }

    private void serve(Leading leading) {
        if (now >= leading.leaseUntil()) {
            suspend(leading);
            return;
        }
        renew(leading);
        if (!state.hasVirtualIp && now >= state.virtualIpLostAt + context.settleNanos) {
            stop((Leading) state.stage, "the virtual IP was removed from this node");
        }
    }

    private void renew(Leading leading) {
        if (now >= leading.renewAt()) {
            long leaseUntil = now + timing.leaseNanos();
            state.stage = leading.leased(leaseUntil, now + timing.renewNanos());
            context.emit(new Action.ExtendLease(leaseUntil));
            // Announce the epoch only once it serves. If this host failed before that, the other nodes would consider
            // the epoch's entries missing.
            if (leading.hasListened()) {
                context.broadcast(announcement(leading));
            }
        }
    }

    private Announcement announcement(Leading leading) {
        return new Announcement(leading.lineage(), state.localStatus);
    }

    // ---------------------------------------------------------------- after the agent has stalled

    /**
     * Suspends the leader after the agent has stalled beyond the guard's deadline. Another node may be the leader by
     * now.
     */
    private void suspend(Leading leading) {
        context.log("the lease expired because the agent stalled; suspending mfsmaster");
        context.emit(new Action.Suspend());
        state.stage = leading.withPhase(LeaderStage.SUSPENDED, now + context.settleNanos);
        // All information from before the stall is stale.
        state.hasVirtualIp = false;
        state.virtualIpLostAt = now;
        state.poll = Optional.empty();
        context.poller.sendRequest();
    }

    private void tryResume(Leading leading) {
        boolean timedOut = now >= leading.phaseEnd();
        if (state.poll.stream().anyMatch(poll -> hasLaterEpoch(poll, leading))) {
            stop(leading, "another node has served while this node was suspended");
        } else if (state.hasVirtualIp
                && context.poller.servingNode().isEmpty()
                && (timedOut || context.poller.isComplete(0))) {
            long leaseUntil = now + timing.leaseNanos();
            context.log("this node has the virtual IP and no other node is serving; resuming mfsmaster");
            state.stage = leading.withPhase(
                            leading.hasListened() ? LeaderStage.SERVING : LeaderStage.STARTING, Long.MAX_VALUE)
                    .leased(leaseUntil, now);
            context.emit(new Action.Resume(leaseUntil));
        } else if (timedOut) {
            stop(leading, "another node has the virtual IP or is serving");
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
    void resolveConflict(Leading leading, Announcement other) {
        long entriesAhead = state.localStatus.position().version()
                - other.status().position().version();
        if (other.epoch() < leading.epoch()) {
            if (leading.hasListened()) {
                context.send(other.leader(), announcement(leading));
            }
        } else if (entriesAhead > FAR_AHEAD_ENTRIES && leading.phase() == LeaderStage.SERVING) {
            bumpEpoch(leading);
        } else {
            String reason = other.leader() + " is the leader of the later epoch " + other.epoch();
            context.log("two masters are serving: " + reason + "; stopping mfsmaster on this node");
            context.emit(new Action.StopServing(leading.epoch(), reason));
            state.stage = new Idle();
        }
    }

    /**
     * Bumps the epoch after a node has reported a later epoch in which no node is serving, so that the reporting node
     * can follow this leader.
     */
    void onOutdated(long epoch) {
        if (state.stage instanceof Leading leading
                && leading.phase() == LeaderStage.SERVING
                && leading.epoch() < epoch) {
            bumpEpoch(leading);
        }
    }

    private void bumpEpoch(Leading leading) {
        long epoch = context.nextEpoch();
        var lineage = leading.lineage()
                .followedBy(new EpochRecord(
                        epoch, context.members.self(), EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP));
        context.log("another node reported an epoch later than " + leading.epoch()
                + ", but that epoch has no leader or is far behind; continuing to serve in epoch " + epoch);
        context.persist(new VoterState(epoch, lineage));
        context.observeEpoch(epoch);
        state.stage = leading.withEpochBump(lineage, now);
        context.emit(new Action.BumpEpoch(lineage));
    }

    // ---------------------------------------------------------------- end of the leadership

    void stop(Leading leading, String reason) {
        if (leading.phase() == LeaderStage.SWITCHING_OVER || leading.phase() == LeaderStage.SALVAGING) {
            return;
        }
        context.log("demoting this node: " + reason);
        Leading ending = leading.withPhase(LeaderStage.SWITCHING_OVER, now + timing.switchoverNanos());
        if (leading.phase() == LeaderStage.SERVING) {
            state.stage = ending;
            context.emit(new Action.FinalDrain(leading.epoch()));
        } else {
            kill(ending, reason);
        }
    }

    /** Kills mfsmaster. Its entries are salvaged after it has exited. */
    private void kill(Leading leading, String reason) {
        state.stage = leading.withPhase(LeaderStage.SWITCHING_OVER, now + timing.switchoverNanos())
                .leased(Leading.NO_LEASE, Long.MAX_VALUE);
        context.emit(new Action.KillMaster(leading.epoch(), reason));
    }

    private void continueStopping(Leading leading) {
        boolean timedOut = now >= leading.phaseEnd();
        if (leading.isLeased() && (timedOut || now >= leading.leaseUntil())) {
            kill(leading, "could not collect the last changelog entries in time");
        } else if (timedOut) {
            resign(leading, lastKnownEnd(leading), false);
            context.commands.veto("could not read mfsmaster's last changelog entries in time");
        } else if (leading.isLeased()) {
            renew(leading);
        }
    }

    void onDrained(Event.Drained event) {
        leading(event.epoch(), LeaderStage.SWITCHING_OVER)
                .filter(Leading::isLeased)
                .ifPresent(leading -> resign(leading, endOfService(leading, event.end()), true));
    }

    void onDrainFailed(Event.DrainFailed event) {
        leading(event.epoch(), LeaderStage.SWITCHING_OVER)
                .filter(Leading::isLeased)
                .ifPresent(leading -> kill(leading, event.reason()));
    }

    /**
     * Undoes the epoch after mfsmaster failed to start. The epoch served no clients and was not announced to any
     * other node.
     */
    void onFailed(Event.MasterFailed event) {
        state.leading(event.epoch()).ifPresent(leading -> {
            context.log("could not start mfsmaster in epoch " + leading.epoch() + ": " + event.reason());
            context.emit(new Action.StopServing(leading.epoch(), event.reason()));
            context.persist(new VoterState(state.voterState.promised(), leading.previousLineage()));
            state.stage = new Idle();
            state.localStatus = new ReplicaStatus(leading.startPosition(), state.localStatus.metadataId(), false);
            if (leading.phase() != LeaderStage.SWITCHING_OVER) {
                context.commands.veto("could not start mfsmaster: " + event.reason());
            }
        });
    }

    void onHangs(Event.MasterHangs event) {
        leading(event.epoch(), LeaderStage.SERVING)
                .ifPresent(_ -> context.emit(new Action.KillMaster(event.epoch(), event.reason())));
    }

    void onLost(Event.MasterLost event) {
        state.leading(event.epoch())
                .filter(leading -> leading.phase() != LeaderStage.SALVAGING)
                .ifPresent(leading -> {
                    context.log("mfsmaster of epoch " + leading.epoch() + " is no longer running: " + event.reason());
                    state.stage = leading.withPhase(LeaderStage.SALVAGING, now + timing.switchoverNanos())
                            .leased(Leading.NO_LEASE, Long.MAX_VALUE);
                    context.emit(new Action.Salvage(leading.epoch()));
                });
    }

    void onSalvaged(Event.Salvaged event) {
        leading(event.epoch(), LeaderStage.SALVAGING).ifPresent(leading -> {
            resign(leading, endOfService(leading, event.end()), false);
            context.commands.veto("mfsmaster on this node exited or was killed");
        });
    }

    private void resign(Leading leading, Position end, boolean planned) {
        context.emit(new Action.StopServing(
                leading.epoch(), planned ? "demoted" : "the leader's mfsmaster exited or was killed"));
        var resignation = new Resignation(
                leading.epoch(), context.members.self(), leading.lineage().normalise(end), Optional.empty(), planned);
        state.stage = new Idle();
        // Status replies must include the last entries even before the runtime reports the local status again.
        state.localStatus = new ReplicaStatus(end, state.localStatus.metadataId(), false);
        context.follower.recordResignation(resignation);
        context.broadcast(new ExternalMessage.Resign(resignation));
    }

    /**
     * Returns the log position to announce in the resignation. The epoch has served clients, so the position must be in
     * this epoch even if none of its entries remain on this node's disk.
     */
    private Position endOfService(Leading leading, Position end) {
        return leading.includesEpoch(end.epoch()) ? end : lastKnownEnd(leading);
    }

    private Position lastKnownEnd(Leading leading) {
        return new Position(leading.epoch(), state.localStatus.position().version());
    }

    private Optional<Leading> leading(long epoch, LeaderStage phase) {
        return state.leading(epoch).filter(leading -> leading.phase() == phase);
    }
}

package org.mfsha.core.external;

import java.util.Optional;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.external.Stage.Idle;
import org.mfsha.core.external.Stage.Leading;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;

/**
 * Ends a leadership under external election, after a demotion or the loss of mfsmaster. The node reads all entries that
 * mfsmaster has written before it resigns.
 */
final class DemotionRules {
    private DemotionRules() {}

    static void stop(ExternalContext context, Leading leading, String reason) {
        if (leading.phase() == LeaderStage.SWITCHING_OVER || leading.phase() == LeaderStage.SALVAGING) {
            return;
        }
        context.log("demoting this node: " + reason);
        Leading ending = leading.withPhase(LeaderStage.SWITCHING_OVER, context.now + context.timing.switchoverNanos());
        if (leading.phase() == LeaderStage.SERVING) {
            context.state.stage = ending;
            context.emit(new Action.Drain(leading.epoch()));
        } else {
            kill(context, ending, reason);
        }
    }

    /** Kills mfsmaster. Its entries are salvaged after it has exited. */
    private static void kill(ExternalContext context, Leading leading, String reason) {
        context.state.stage = leading.withPhase(
                        LeaderStage.SWITCHING_OVER, context.now + context.timing.switchoverNanos())
                .leased(Leading.NO_LEASE, Long.MAX_VALUE);
        context.emit(new Action.KillMaster(leading.epoch(), reason));
    }

    static void tick(ExternalContext context, Leading leading) {
        boolean timedOut = context.now >= leading.phaseEnd();
        if (leading.isLeased() && (timedOut || context.now >= leading.leaseUntil())) {
            kill(context, leading, "could not collect the last changelog entries in time");
        } else if (timedOut) {
            resign(context, leading, lastKnownEnd(context, leading), false);
            FailoverManagerRules.veto(context, "could not read mfsmaster's last changelog entries in time");
        } else if (leading.isLeased()) {
            ServingRules.renew(context, leading);
        }
    }

    static void onDrained(ExternalContext context, Event.Drained event) {
        leading(context, event.epoch(), LeaderStage.SWITCHING_OVER)
                .filter(Leading::isLeased)
                .ifPresent(leading -> resign(context, leading, endOfService(context, leading, event.end()), true));
    }

    static void onDrainFailed(ExternalContext context, Event.DrainFailed event) {
        leading(context, event.epoch(), LeaderStage.SWITCHING_OVER)
                .filter(Leading::isLeased)
                .ifPresent(leading -> kill(context, leading, event.reason()));
    }

    /**
     * Rolls back the epoch after mfsmaster failed to start. The epoch served no clients and was not announced to any
     * other node.
     */
    static void onFailed(ExternalContext context, Event.MasterFailed event) {
        context.state.leading(event.epoch()).ifPresent(leading -> {
            context.log("could not start mfsmaster in epoch " + leading.epoch() + ": " + event.reason());
            context.emit(new Action.StopServing(leading.epoch(), event.reason()));
            context.persist(new VoterState(context.state.voterState.promised(), leading.previousLineage()));
            context.state.stage = new Idle();
            context.state.localStatus =
                    new ReplicaStatus(leading.startPosition(), context.state.localStatus.metadataId(), false);
            if (leading.phase() != LeaderStage.SWITCHING_OVER) {
                FailoverManagerRules.veto(context, "could not start mfsmaster: " + event.reason());
            }
        });
    }

    static void onHangs(ExternalContext context, Event.MasterHangs event) {
        leading(context, event.epoch(), LeaderStage.SERVING)
                .ifPresent(_ -> context.emit(new Action.KillMaster(event.epoch(), event.reason())));
    }

    static void onLost(ExternalContext context, Event.MasterLost event) {
        context.state
                .leading(event.epoch())
                .filter(leading -> leading.phase() != LeaderStage.SALVAGING)
                .ifPresent(leading -> {
                    context.log("mfsmaster of epoch " + leading.epoch() + " is no longer running: " + event.reason());
                    context.state.stage = leading.withPhase(
                                    LeaderStage.SALVAGING, context.now + context.timing.switchoverNanos())
                            .leased(Leading.NO_LEASE, Long.MAX_VALUE);
                    context.emit(new Action.Salvage(leading.epoch()));
                });
    }

    static void onSalvaged(ExternalContext context, Event.Salvaged event) {
        leading(context, event.epoch(), LeaderStage.SALVAGING).ifPresent(leading -> {
            resign(context, leading, endOfService(context, leading, event.end()), false);
            FailoverManagerRules.veto(context, "mfsmaster on this node exited or was killed");
        });
    }

    private static void resign(ExternalContext context, Leading leading, Position end, boolean planned) {
        context.emit(new Action.StopServing(
                leading.epoch(), planned ? "demoted" : "the leader's mfsmaster exited or was killed"));
        var resignation = new Resignation(
                leading.epoch(), context.members.self(), leading.lineage().normalise(end), Optional.empty(), planned);
        context.state.stage = new Idle();
        // Status replies must include the last entries even before the runtime reports the local status again.
        context.state.localStatus = new ReplicaStatus(end, context.state.localStatus.metadataId(), false);
        PeerRules.recordResignation(context, resignation);
        context.broadcast(new ExternalMessage.Resign(resignation));
    }

    /**
     * Returns the log position to announce in the resignation. The epoch has served clients, so the position must be in
     * this epoch even if none of its entries remain on this node's disk.
     */
    private static Position endOfService(ExternalContext context, Leading leading, Position end) {
        return leading.includesEpoch(end.epoch()) ? end : lastKnownEnd(context, leading);
    }

    private static Position lastKnownEnd(ExternalContext context, Leading leading) {
        return new Position(
                leading.epoch(), context.state.localStatus.position().version());
    }

    private static Optional<Leading> leading(ExternalContext context, long epoch, LeaderStage phase) {
        return context.state.leading(epoch).filter(leading -> leading.phase() == phase);
    }
}

package org.mfsha.core.simulation;

import java.util.List;
import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.election.PauseView;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/**
 * Checks L2: from the time a pause takes effect until it expires, an operator ends it, or its leader's agent restarts,
 * no node takes over, and the paused leader neither acts on its mfsmaster nor bumps its epoch, regardless of faults.
 */
final class NoActionDuringPause implements Invariant {
    /**
     * The pause that is in effect.
     *
     * @param until the expiry in virtual time
     * @param incarnation the incarnation of the leader's agent; a later incarnation no longer has the mfsmaster
     */
    private record ActivePause(NodeId leader, int incarnation, long epoch, long until) {}

    private final VirtualTime time;
    private final SimStats stats;
    private final SimOperator operator;
    private Optional<ActivePause> current = Optional.empty();
    private boolean masterWasDown;

    NoActionDuringPause(Simulation world) {
        this.time = world.time();
        this.stats = world.stats();
        this.operator = world.operator();
    }

    @Override
    public void onEventHandled(SimNode node, Event event, List<Action> actions) {
        current = current.filter(pause -> time.now() < pause.until());
        current.filter(pause -> pause.leader().equals(node.id())).ifPresent(pause -> {
            boolean wasRestarted = pause.incarnation() != node.incarnation();
            if (wasRestarted || (event instanceof Event.ResumeRequested && isAccepted(actions))) {
                stats.count(wasRestarted ? ClusterEvent.PAUSE_ENDED_BY_FORMER_LEADER : ClusterEvent.PAUSE_ENDED_EARLY);
                current = Optional.empty();
            }
        });
        current.ifPresent(pause -> actions.forEach(action -> check(node, pause, action)));
        if (operator.everPaused()) {
            trackPause(node);
        }
    }

    private static boolean isAccepted(List<Action> actions) {
        return actions.stream()
                .anyMatch(action -> action instanceof Action.CommandResult(boolean accepted, String _) && accepted);
    }

    private static void check(SimNode node, ActivePause pause, Action action) {
        boolean leader = node.id().equals(pause.leader()) && node.incarnation() == pause.incarnation();
        boolean forbidden = switch (action) {
            case Action.StartServing _ -> true;
            case Action.Suspend _,
                    Action.StopServing _,
                    Action.KillMaster _,
                    Action.Salvage _,
                    Action.BumpEpoch _,
                    Action.Drain _,
                    Action.FinalDrain _,
                    Action.ShortenLease _ -> leader;
            case Action.Send(NodeId _, Message message) -> leader && message instanceof Message.Resign;
            default -> false;
        };
        if (forbidden) {
            throw new Violation("L2: " + node.id() + " executes " + action + " while " + pause.leader()
                    + " is paused in epoch " + pause.epoch());
        }
    }

    private void trackPause(SimNode node) {
        node.view().ifPresent(view -> {
            Optional<PauseView> pause = view.pause().filter(known -> known.phase() == PauseView.Phase.PAUSED);
            if (pause.isEmpty()) {
                return;
            }
            long until = node.clock().toVirtualTime(pause.get().untilNanos());
            boolean known =
                    current.filter(now -> now.epoch() == view.leaderEpoch()).isPresent();
            boolean down = view.leading().equals(Optional.of(LeaderStage.DOWN));
            if (!known) {
                stats.count(ClusterEvent.PAUSE);
            }
            if (down && !masterWasDown) {
                stats.count(ClusterEvent.MASTER_DOWN_DURING_PAUSE);
            }
            masterWasDown = down;
            current = Optional.of(new ActivePause(node.id(), node.incarnation(), view.leaderEpoch(), until));
        });
    }
}

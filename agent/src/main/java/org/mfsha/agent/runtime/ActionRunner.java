package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.mfsha.agent.role.LeaderController;
import org.mfsha.agent.role.ReplicaController;
import org.mfsha.agent.standby.StandbyController;
import org.mfsha.agent.takeover.TakeoverRequest;
import org.mfsha.agent.takeover.TakeoverTimer;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Message;

/**
 * Executes the actions that the core returns. Used only by the core thread; blocks only for writes to stable storage.
 */
final class ActionRunner {
    private static final Logger LOG = System.getLogger(ActionRunner.class.getName());

    private final VoterStateStore voterStateStore;
    private final BiConsumer<NodeId, Message> network;
    private final Optional<ReplicaController> localReplica;
    private final TakeoverTimer takeoverTimer;
    private final Consumer<NodeId> failBack;
    private Optional<CompletableFuture<Action.CommandResult>> pendingResult = Optional.empty();
    private String lastLogged = "";

    /** Persists the voter state to stable storage. */
    interface VoterStateStore {
        void save(Action.VoterState voterState) throws IOException;
    }

    /**
     * @param localReplica manages this node's metadata; empty on a witness
     * @param failBack starts a switchover to the given node without blocking
     */
    ActionRunner(
            VoterStateStore voterStateStore,
            BiConsumer<NodeId, Message> network,
            Optional<ReplicaController> localReplica,
            TakeoverTimer takeoverTimer,
            Consumer<NodeId> failBack) {
        this.failBack = failBack;
        this.voterStateStore = voterStateStore;
        this.network = network;
        this.localReplica = localReplica;
        this.takeoverTimer = takeoverTimer;
    }

    /** Sets the future that receives the result of the next operator command. */
    void setPendingResult(CompletableFuture<Action.CommandResult> result) {
        pendingResult = Optional.of(result);
    }

    /**
     * Executes one action.
     *
     * @throws IOException if the voter state cannot be persisted; the node must then stop voting
     */
    void execute(Action action) throws IOException {
        switch (action) {
            case Action.Send(NodeId to, Message message)
            when message.announcesResignation() && localReplica.isPresent() ->
                localReplica.get().leader().lease().runWhenStopped(() -> network.accept(to, message));
            case Action.Send(NodeId to, Message message) -> network.accept(to, message);
            case Action.Persist(Action.VoterState voterState, boolean fsyncLogFirst) -> {
                if (fsyncLogFirst && localReplica.isPresent()) {
                    localReplica.get().fsync();
                }
                voterStateStore.save(voterState);
            }
            case Action.LogMessage(String text) -> logOnce(text);
            case Action.CommandResult result -> {
                pendingResult.ifPresent(future -> future.complete(result));
                pendingResult = Optional.empty();
            }
            case Action.Follow(NodeId leader, Lineage lineage) -> onStandby(standby -> standby.follow(leader, lineage));
            case Action.LoseLeader _ -> onStandby(StandbyController::onLeaderLost);
            case Action.FetchTail(NodeId from, Position upTo) -> onStandby(standby -> standby.fetchTail(from, upTo));
            case Action.TruncateLog(long from, long epoch) -> onReplica(replica -> replica.truncateLog(from, epoch));
            case Action.StartServing(Lineage lineage, long until, boolean complete) ->
                onReplica(replica -> replica.takeover()
                        .start(new TakeoverRequest(
                                        lineage,
                                        until,
                                        complete,
                                        takeoverTimer.startedAtMillis(),
                                        takeoverTimer.phases())
                                .withEvidenceOfDrain(replica.drains().latest())));
            case Action.ExtendLease(long until) ->
                onLeader(leader -> leader.lease().extendLease(until));
            case Action.ShortenLease(long epoch, long serial, long until) ->
                onLeader(leader -> leader.lease().shortenLease(epoch, serial, until));
            case Action.Suspend _ -> onLeader(LeaderController::suspend);
            case Action.Resume(long until) -> onLeader(leader -> leader.resume(until));
            case Action.BumpEpoch(Lineage lineage) -> onLeader(leader -> leader.bumpEpoch(lineage));
            case Action.Drain(long epoch, var replayedBy) -> onLeader(leader -> leader.drain(epoch, replayedBy, false));
            case Action.FinalDrain(long epoch) -> onLeader(leader -> leader.drain(epoch, Optional.empty(), true));
            case Action.FailBack(NodeId target) -> failBack.accept(target);
            case Action.Undrain _ -> onLeader(LeaderController::undrain);
            case Action.AwaitAcks(long _, var request) -> onLeader(leader -> leader.awaitAcks(request));
            case Action.Salvage(long epoch) -> onLeader(leader -> leader.salvage(epoch));
            case Action.KillMaster(long _, String reason) ->
                onLeader(leader -> leader.lease().killHungMaster(reason));
            case Action.StopServing(long _, String reason) -> onLeader(leader -> leader.stopServing(reason));
        }
    }

    /** Executes an action on this node's replica. A witness ignores it. */
    private void onReplica(Consumer<ReplicaController> action) {
        lastLogged = "";
        localReplica.ifPresent(action);
    }

    private void onStandby(Consumer<StandbyController> action) {
        onReplica(replica -> action.accept(replica.standby()));
    }

    private void onLeader(Consumer<LeaderController> action) {
        onReplica(replica -> action.accept(replica.leader()));
    }

    /** Logs a message unless it repeats the previous one: a campaign can fail for the same reason every second. */
    private void logOnce(String text) {
        if (!text.equals(lastLogged)) {
            LOG.log(Level.INFO, text);
            lastLogged = text;
        }
    }
}

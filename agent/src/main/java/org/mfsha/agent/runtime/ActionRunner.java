package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.mfsha.agent.replication.ReplicaController;
import org.mfsha.agent.replication.TakeoverRequest;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Message;

/**
 * Executes the actions that the core returns. Used only by the core thread; blocks only for writes to stable storage.
 */
final class ActionRunner {
    private static final Logger LOG = System.getLogger(ActionRunner.class.getName());

    private final VoterStateStore voterStateStore;
    private final BiConsumer<NodeId, Message> network;
    private final Optional<ReplicaController> replicaManager;
    private final TakeoverTimer takeoverTimer;
    private Optional<CompletableFuture<Action.CommandResult>> pendingResult = Optional.empty();
    private String lastLogged = "";

    /** Persists the voter state to stable storage. */
    interface VoterStateStore {
        void save(Action.VoterState voterState) throws IOException;
    }

    /** @param replicaManager manages this node's metadata; empty on a witness */
    ActionRunner(
            VoterStateStore voterStateStore,
            BiConsumer<NodeId, Message> network,
            Optional<ReplicaController> replicaManager,
            TakeoverTimer takeoverTimer) {
        this.voterStateStore = voterStateStore;
        this.network = network;
        this.replicaManager = replicaManager;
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
            when message.announcesResignation() && replicaManager.isPresent() ->
                replicaManager.get().runWhenStopped(() -> network.accept(to, message)); // Only after mfsmaster stops.
            case Action.Send(NodeId to, Message message) -> network.accept(to, message);
            case Action.Persist(Action.VoterState voterState, boolean fsyncLogFirst) -> {
                if (fsyncLogFirst && replicaManager.isPresent()) {
                    replicaManager.get().fsync();
                }
                voterStateStore.save(voterState);
            }
            case Action.LogMessage(String text) -> logOnce(text);
            case Action.CommandResult result -> {
                pendingResult.ifPresent(future -> future.complete(result));
                pendingResult = Optional.empty();
            }
            case Action.StartServing(var lineage, long until, boolean complete) -> {
                lastLogged = "";
                replicaManager.ifPresent(manager -> manager.startServing(new TakeoverRequest(
                        lineage, until, complete, takeoverTimer.startedAtMillis(), takeoverTimer.phases())));
            }
            default -> {
                lastLogged = "";
                replicaManager.ifPresent(manager -> manager.execute(action));
            }
        }
    }

    /** Logs a message unless it repeats the previous one: a campaign can fail for the same reason every second. */
    private void logOnce(String text) {
        if (!text.equals(lastLogged)) {
            LOG.log(Level.INFO, text);
            lastLogged = text;
        }
    }
}

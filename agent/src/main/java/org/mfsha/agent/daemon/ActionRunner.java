package org.mfsha.agent.daemon;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.mfsha.agent.replica.ReplicaManager;
import org.mfsha.agent.replica.TakeoverStart;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Message;

/** Turns the core's actions into deeds. Used by the core's thread only; nothing here waits, but for stable storage. */
final class ActionRunner {
    private static final Logger LOG = System.getLogger(ActionRunner.class.getName());

    private final BallotKeeper ballots;
    private final BiConsumer<NodeId, Message> network;
    private final Optional<ReplicaManager> replicaManager;
    private final ElectionClock clock;
    private Optional<CompletableFuture<Action.AnswerOperator>> waiting = Optional.empty();
    private String lastNote = "";

    /** Puts a ballot on stable storage. */
    interface BallotKeeper {
        void save(Action.Ballot ballot) throws IOException;
    }

    /** @param replicaManager owner of the data; a witness has none */
    ActionRunner(
            BallotKeeper ballots,
            BiConsumer<NodeId, Message> network,
            Optional<ReplicaManager> replicaManager,
            ElectionClock clock) {
        this.ballots = ballots;
        this.network = network;
        this.replicaManager = replicaManager;
        this.clock = clock;
    }

    /** Who gets the next answer to an administrator. */
    void answerTo(CompletableFuture<Action.AnswerOperator> answer) {
        waiting = Optional.of(answer);
    }

    /** @throws IOException when a ballot cannot be kept: the node must not go on voting then */
    void carryOut(Action action) throws IOException {
        switch (action) {
            case Action.Send(NodeId to, Message message)
            when message.saysThatItStopped() && replicaManager.isPresent() ->
                replicaManager.get().onceStopped(() -> network.accept(to, message)); // Not before it is true.
            case Action.Send(NodeId to, Message message) -> network.accept(to, message);
            case Action.Persist(Action.Ballot ballot) -> ballots.save(ballot);
            case Action.Note(String text) -> note(text);
            case Action.AnswerOperator answer -> {
                waiting.ifPresent(future -> future.complete(answer));
                waiting = Optional.empty();
            }
            case Action.StartServing(var lineage, long until, boolean complete) -> {
                lastNote = "";
                replicaManager.ifPresent(owner -> owner.startServing(
                        new TakeoverStart(lineage, until, complete, clock.startedAtMillis(), clock.phases())));
            }
            default -> {
                lastNote = "";
                replicaManager.ifPresent(owner -> owner.carryOut(action));
            }
        }
    }

    /** A bid that fails for the same reason every second is told of once. */
    private void note(String text) {
        if (!text.equals(lastNote)) {
            LOG.log(Level.INFO, text);
            lastNote = text;
        }
    }
}

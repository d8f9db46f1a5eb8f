package org.mfsha.agent.operations;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.History;
import org.mfsha.agent.control.VerbException;
import org.mfsha.agent.hooks.HookDuty;
import org.mfsha.agent.hooks.HookType;
import org.mfsha.agent.status.Degradation;
import org.mfsha.agent.status.TakeoverRecord;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.protocol.Event;

/**
 * A planned handover, asked for at any node: the leader does it, other nodes pass the wish on.
 *
 * <p>It begins a little before a whole second of the wall clock. Chunkservers come back exactly on whole seconds
 * (MASTER_RECONNECTION_DELAY = 1; main.c and masterconn.c, 3.0.117), so clients with data in flight wait for a fraction
 * of a second instead of up to one.
 *
 * <p>The administrator's hooks are asked before, and may forbid it; but not when the agent ends, which nobody can forbid.
 */
public final class Switchover implements ClusterVerb {
    private static final long SECOND_MILLIS = 1_000;
    /** From the beginning until the new master listens, with something to spare. */
    private static final long LEAD_MILLIS = 350;

    private static final Duration OUTCOME_LIMIT = Duration.ofSeconds(10);
    /** Covers a successor with a slow disk, which then reports its takeover with its next heartbeat. */
    private static final Duration SERVICE_TIMEOUT = Duration.ofSeconds(20);

    private final NodeId self;
    private final CoreClient core;
    private final Optional<HookDuty> hooks;
    private final History history;
    private final Function<String, List<Degradation>> degradations;

    /**
     * @param hooks that may forbid a handover; a witness, which never leads, has none
     * @param degradations of a node, by its name
     */
    public Switchover(
            NodeId self,
            CoreClient core,
            Optional<HookDuty> hooks,
            History history,
            Function<String, List<Degradation>> degradations) {
        this.self = self;
        this.core = core;
        this.hooks = hooks;
        this.history = history;
        this.degradations = degradations;
    }

    @Override
    public NodeId place(Map<String, Object> arguments) throws VerbException {
        target(arguments);
        return core.view().leader().orElse(self);
    }

    @Override
    public Object unanswered(NodeId node, String why) throws VerbException {
        throw new VerbException(node + " does not answer (" + why + "): `mfsha status` says who leads");
    }

    /** With the argument {@code dryRun} it only says what would happen. */
    @Override
    public Object run(Map<String, Object> arguments, Consumer<String> progress) throws VerbException {
        Optional<NodeId> target = target(arguments);
        boolean force = Boolean.TRUE.equals(arguments.get("force"));
        if (Boolean.TRUE.equals(arguments.get("dryRun"))) {
            return rehearse(target, force, progress);
        }
        TakeoverRecord takeover = handOver(target, force, progress);
        long millis = Duration.between(
                        takeover.startedAt(), takeover.listeningAt().orElseThrow())
                .toMillis();
        return describe(takeover)
                + (arguments.containsKey(WATCHED)
                        ? "; its mfsmaster served " + millis + " ms after it began to take over"
                        : "");
    }

    private static String describe(TakeoverRecord takeover) {
        return takeover.leader() + " leads epoch " + takeover.epoch();
    }

    private void refuseIfDegraded(String successor) throws VerbException {
        List<Degradation> found = degradations.apply(successor);
        if (!found.isEmpty()) {
            throw new VerbException("no switchover: " + successor + " is degraded: "
                    + found.getFirst().message() + ". `mfsha switchover --force` proceeds anyway");
        }
    }

    /** Before this agent ends: let somebody else lead, if somebody can. */
    public boolean handOverBeforeTheEnd() {
        try {
            return core.ask(new Event.SwitchoverRequested(Optional.empty())).accepted()
                    && core.await(
                            seen -> seen.leading().isEmpty() && seen.leader().isPresent(), OUTCOME_LIMIT);
        } catch (VerbException e) {
            return false;
        }
    }

    /** Lets somebody else lead, whoever is best, because this node is wanted elsewhere. */
    String awayFromHere(Consumer<String> progress) throws VerbException {
        return describe(handOver(Optional.empty(), false, progress));
    }

    private String rehearse(Optional<NodeId> target, boolean force, Consumer<String> progress) throws VerbException {
        String successor = core.require(new Event.SwitchoverRehearsed(target), "a switchover would be refused: ");
        if (!force) {
            refuseIfDegraded(successor);
        }
        askHooks(target, progress);
        return self + " would hand over to " + successor + " now";
    }

    private TakeoverRecord handOver(Optional<NodeId> target, boolean force, Consumer<String> progress)
            throws VerbException {
        if (!force && target.isPresent()) {
            refuseIfDegraded(target.get().name());
        } else if (!force) {
            refuseIfDegraded(core.require(new Event.SwitchoverRehearsed(target), "no switchover: "));
        }
        askHooks(target, progress);
        progress.accept("beginning at the next good moment, within a second");
        awaitGoodMoment();
        long epoch = core.view().leaderEpoch();
        String intention = core.require(new Event.SwitchoverRequested(target), "no switchover: ");
        progress.accept(intention + ": clients wait while it gets the last changes");
        awaitElection(epoch, intention, progress);
        return awaitService(epoch, target);
    }

    /** An election alone is no success: the successor's mfsmaster can still fail to start, and another node can win instead. */
    TakeoverRecord awaitService(long previousEpoch, Optional<NodeId> target) throws VerbException {
        try {
            TakeoverRecord takeover = history.awaitServiceAfter(previousEpoch, SERVICE_TIMEOUT)
                    .orElseThrow(() -> new VerbException("the switchover failed: " + self
                            + " has stopped serving, and no mfsmaster serves " + SERVICE_TIMEOUT.toSeconds()
                            + " s later. See `mfsha status`"));
            if (takeover.leader().equals(self.name())
                    || target.filter(wanted -> !wanted.name().equals(takeover.leader()))
                            .isPresent()) {
                throw new VerbException("the switchover failed: the successor did not take over, and "
                        + describe(takeover) + " instead. The successor's log has the reason");
            }
            return takeover;
        } catch (InterruptedException e) {
            throw CoreClient.interrupted();
        }
    }

    /** Whether a handover is possible at all the core knows better: where this node does not serve it is asked at once. */
    private void askHooks(Optional<NodeId> target, Consumer<String> progress) throws VerbException {
        Coordinator.View seen = core.view();
        if (CoreClient.serves(seen) && seen.pause().isEmpty()) {
            String name = target.map(NodeId::name).orElse("");
            askHooks(hooks, HookType.BEFORE_SWITCHOVER, seen.leaderEpoch(), name, "no switchover: ", progress);
        }
    }

    /**
     * Asks the administrator's hooks, if there are any.
     *
     * @param refusal how the message begins when one objects
     */
    static void askHooks(
            Optional<HookDuty> hooks,
            HookType type,
            long epoch,
            String target,
            String refusal,
            Consumer<String> progress)
            throws VerbException {
        try {
            Optional<String> objection =
                    hooks.isPresent() ? hooks.get().objection(type, epoch, target) : Optional.empty();
            if (objection.isPresent()) {
                throw new VerbException(refusal + objection.get());
            }
        } catch (InterruptedException e) {
            throw CoreClient.interrupted();
        }
    }

    /** Waits until somebody leads a later epoch, or this node leads on. */
    private void awaitElection(long epoch, String intention, Consumer<String> progress) throws VerbException {
        core.await(seen -> seen.leading().isEmpty() || CoreClient.serves(seen), OUTCOME_LIMIT);
        if (core.view().leading().isEmpty()) {
            progress.accept(self + " has stopped serving, its successor takes over");
        }
        boolean over = core.await(
                seen -> (seen.leaderEpoch() > epoch && seen.leader().isPresent()) || CoreClient.serves(seen),
                OUTCOME_LIMIT);
        Coordinator.View seen = core.view();
        if (!over) {
            throw new VerbException(intention + ", but nobody leads yet: look at `mfsha status`");
        }
        if (seen.leaderEpoch() == epoch) {
            throw new VerbException("called off, " + self + " leads on: its log says why");
        }
    }

    /** A clock's second is no event: it must be slept for, less than one. */
    static void awaitGoodMoment() throws VerbException {
        long intoSecond = System.currentTimeMillis() % SECOND_MILLIS;
        long start = SECOND_MILLIS - LEAD_MILLIS;
        try {
            Thread.sleep((start - intoSecond + SECOND_MILLIS) % SECOND_MILLIS);
        } catch (InterruptedException e) {
            throw CoreClient.interrupted();
        }
    }

    private static Optional<NodeId> target(Map<String, Object> arguments) throws VerbException {
        try {
            return Optional.of(ClusterVerb.text(arguments, "target"))
                    .filter(text -> !text.isEmpty())
                    .map(NodeId::new);
        } catch (IllegalArgumentException e) {
            throw new VerbException(e.getMessage());
        }
    }
}

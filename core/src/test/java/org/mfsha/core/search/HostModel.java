package org.mfsha.core.search;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Flaw;
import org.mfsha.core.election.NormalizedState;
import org.mfsha.core.election.NormalizedState.RoundShift;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.search.Outcome.Effect;

/**
 * Models the runtime around the core on each node: persisting state, sending messages, serving, fetching entries,
 * crashing and restarting.
 */
final class HostModel {
    private static final Votes NO_VOTES = new Votes(0, Map.of());
    private static final int EPOCHS = 16;

    private final Scenario scenario;
    private final TransitionCache cache;
    private final SearchTrace trace;
    private final Interner<VoterState> voterStates = new Interner<>();
    private final Interner<ModelReplica> replicas = new Interner<>();
    private final Interner<Action.FetchTail> fetches = new Interner<>();
    private final Interner<Votes> votes = new Interner<>();
    private final Interner<InSyncSet> inSyncSets = new Interner<>();
    private final ClientModel clients;

    HostModel(Scenario scenario, TransitionCache cache, SearchTrace trace) {
        this.scenario = scenario;
        this.cache = cache;
        this.trace = trace;
        this.clients = new ClientModel(this, scenario.flaw());
    }

    /** Returns a world of three new nodes. The candidates have the same metadata but have not read it yet. */
    World newWorld() {
        var world = new World();
        int initial = voterStates.intern(VoterState.INITIAL);
        for (int node = 0; node < Scenario.NODES; node++) {
            world.set(World.DISK, node, initial);
            world.set(World.IN_SYNC, node, inSyncSets.intern(InSyncSet.UNKNOWN));
            world.set(World.PREVIOUS_DISK, node, initial);
            world.set(World.NODE_STATE, node, cache.started(node, VoterState.INITIAL, InSyncSet.UNKNOWN));
        }
        for (int node = 0; node < scenario.candidates(); node++) {
            setData(world, node, ModelReplica.INITIAL);
        }
        return world;
    }

    ModelReplica data(World world, int node) {
        return replicas.get(world.get(World.DATA, node));
    }

    void setData(World world, int node, ModelReplica data) {
        world.set(World.DATA, node, replicas.intern(data));
    }

    /** Returns the in-sync set on the node's disk. */
    InSyncSet inSync(World world, int node) {
        return inSyncSets.get(world.get(World.IN_SYNC, node));
    }

    Optional<Action.FetchTail> fetch(World world, int node) {
        int id = world.get(World.FETCH, node);
        return id == 0 ? Optional.empty() : Optional.of(fetches.get(id));
    }

    ReplicaStatus status(World world, int node) {
        boolean isCold = world.bit(World.STALLED, World.COLD + node) && scenario.flaw() != Flaw.POWER_FAILURE_HIDDEN;
        ReplicaStatus hot = data(world, node)
                .status(true)
                .withDoubt(isCold ? Optional.of(ReplicaStatus.Doubt.POWER_FAILURE) : Optional.empty());
        return world.bit(World.STALLED, World.LOADING + node)
                ? new ReplicaStatus(hot.position(), hot.metadataId(), false, true, hot.doubt())
                : hot;
    }

    // Events

    /** Reports the status of a node's replica to its core, if the agent is running. */
    void reportStatus(World world, int node) {
        if (world.isRunning(node)) {
            handle(world, node, new Event.LocalStatusChanged(status(world, node)));
        }
    }

    void handle(World world, int node, Event event) {
        handle(world, node, cache.event(event));
    }

    void handle(World world, int node, int event) {
        handle(world, node, event, Integer.MAX_VALUE);
    }

    /**
     * Lets a node handle an event. The agent crashes before the effect with the index {@code crashBefore}, if there is
     * such an effect.
     */
    void handle(World world, int node, int event, int crashBefore) {
        Outcome outcome = cache.on(node, world.get(World.NODE_STATE, node), event);
        if (trace.isEnabled() && !outcome.idle()) {
            Event handled = cache.event(event);
            trace.add(() -> "    " + Scenario.name(node) + ": " + TraceFormatter.format(handled));
        }
        recordVote(world, node, event);
        age(world, node, outcome.roundShift());
        world.set(World.NODE_STATE, node, outcome.state());
        var next = new ArrayList<Event>();
        List<Effect> effects = outcome.effects();
        for (int i = 0; i < Math.min(effects.size(), crashBefore); i++) {
            execute(world, node, effects.get(i), next);
        }
        if (crashBefore < effects.size()) {
            crash(world, node);
            return;
        }
        next.forEach(followUp -> handle(world, node, followUp));
        clearObsoleteVotes(world, node);
        storeInSync(world, node);
    }

    /** Writes the node's in-sync set at once, unless its disk is slow. */
    private void storeInSync(World world, int node) {
        NormalizedState state = cache.state(node, world.get(World.NODE_STATE, node));
        if (scenario.isSynchronous() && !world.bit(World.STALLED, World.SLOW_DISK + node)) {
            if (scenario.flaw() != Flaw.IN_SYNC_SET_CONFIRMED_TOO_EARLY
                    || state.inSync().hasSynchronousStandby()) {
                world.set(World.IN_SYNC, node, inSyncSets.intern(state.inSync()));
            }
            if (!state.hasStoredInSync()) {
                handle(world, node, new Event.InSyncStored(state.inSync()));
            }
        }
    }

    private void execute(World world, int node, Effect effect, List<Event> next) {
        switch (effect) {
            case Effect.Sent(int envelope) -> world.setInFlight(World.followedBy(world.inFlight(), envelope));
            case Effect.Executed(Action.Persist(VoterState voterState, boolean _)) -> write(world, node, voterState);
            case Effect.Executed(Action action) -> execute(world, node, action, next);
        }
    }

    private void write(World world, int node, VoterState voterState) {
        trace.add(() -> "        " + Scenario.name(node) + " persists " + TraceFormatter.format(voterState));
        if (scenario.flaw() == Flaw.PROMISE_LOST_IN_CRASH) {
            world.set(World.PREVIOUS_DISK, node, world.get(World.DISK, node));
        }
        world.set(World.DISK, node, voterStates.intern(voterState));
        if (scenario.isCandidate(node)) {
            SafetyChecker.onPersist(world, node, data(world, node), votes(world, node), voterState);
        }
    }

    private void execute(World world, int node, Action action, List<Event> next) {
        trace.add(() -> "        " + Scenario.name(node) + " -> " + TraceFormatter.format(action));
        switch (action) {
            case Action.Follow(NodeId leader, Lineage lineage)
            when scenario.isCandidate(node) -> {
                world.set(World.FOLLOWS, node, (Scenario.node(leader) + 1) * EPOCHS + (int) lineage.epoch());
                world.set(World.FETCH, node, 0);
            }
            case Action.FetchTail fetch -> world.set(World.FETCH, node, fetches.intern(fetch));
            case Action.StartServing(Lineage lineage, long until, boolean complete) -> {
                world.set(World.FOLLOWS, node, 0);
                world.set(World.FETCH, node, 0);
                world.set(World.GUARD, node, (int) until);
                serve(world, node, lineage);
                world.setBit(World.STALLED, World.COLD + node, false);
                clients.onStartServing(world, node, complete);
                next.add(new Event.MasterListening(lineage.epoch()));
            }
            case Action.BumpEpoch(Lineage lineage) -> {
                serve(world, node, lineage);
                next.add(new Event.LocalStatusChanged(data(world, node).status(false)));
            }
            case Action.ExtendLease(long until) -> world.set(World.GUARD, node, (int) until);
            case Action.Resume(long until) -> world.set(World.GUARD, node, (int) until);
            case Action.ShortenLease(long epoch, long serial, long until) -> {
                if (scenario.flaw() != Flaw.GUARD_IGNORES_SHORTENED_LEASE) {
                    world.set(World.GUARD, node, (int) until);
                }
                next.add(new Event.LeaseShortened(epoch, serial));
            }
            case Action.Suspend _ -> world.set(World.GUARD, node, 0);
            case Action.StopServing _ -> stop(world, node);
            case Action.AwaitAcks(long _, var request) -> clients.onAgreed(world, node, request.standbys());
            case Action.FinalDrain(long epoch) ->
                next.add(new Event.Drained(epoch, data(world, node).position()));
            case Action.Drain(long epoch, var _) ->
                next.add(new Event.Drained(epoch, data(world, node).position()));
            case Action.Salvage(long epoch) ->
                next.add(new Event.Salvaged(epoch, data(world, node).position()));
            default -> {}
        }
    }

    private void serve(World world, int node, Lineage lineage) {
        world.set(World.SERVING_EPOCH, node, (int) lineage.epoch());
        setData(world, node, data(world, node).inEpoch(lineage.epoch()));
        SafetyChecker.onServe(world, node, lineage);
    }

    private void stop(World world, int node) {
        if (scenario.flaw() != Flaw.SERVES_AFTER_RESIGNATION) {
            world.set(World.GUARD, node, 0);
            clients.onMasterStopped(world, node);
        }
    }

    /** Returns the leader from which a node replicates, if that leader is serving. */
    Optional<Integer> source(World world, int node) {
        int follows = world.get(World.FOLLOWS, node);
        int leader = follows / EPOCHS - 1;
        return leader >= 0 && world.isServing(leader) && world.get(World.SERVING_EPOCH, leader) == follows % EPOCHS
                ? Optional.of(leader)
                : Optional.empty();
    }

    // Agent crash and restart

    void crash(World world, int node) {
        NodeFacts facts = cache.facts(node, world.get(World.NODE_STATE, node));
        age(world, node, new RoundShift(0, 0, facts.isLeader() ? facts.epoch() : 0));
        world.setBit(World.STALLED, World.SLOW_DISK + node, false);
        world.set(World.NODE_STATE, node, 0);
        world.setBit(World.STALLED, node, false);
        world.setBit(World.STALLED, World.DUE + node, false);
        if (scenario.isCandidate(node)) {
            world.set(World.FOLLOWS, node, 0);
            world.set(World.FETCH, node, 0);
            world.set(World.VOTES, node, 0);
        }
    }

    /** Cuts the power of a candidate. An epoch starts with an fsync, so only the entries of its latest one are lost. */
    void cutPower(World world, int node) {
        crash(world, node);
        world.set(World.GUARD, node, 0);
        world.setBit(World.STALLED, World.COLD + node, true);
        setData(world, node, data(world, node).withoutEntriesOfItsEpoch());
        clients.onPowerCut(world, node);
    }

    /**
     * Restarts an agent, which stops any mfsmaster that its predecessor left running. The replica is read in a later
     * step.
     */
    void start(World world, int node) {
        boolean forgets = scenario.flaw() == Flaw.PROMISE_LOST_IN_CRASH;
        int persisted = world.get(forgets ? World.PREVIOUS_DISK : World.DISK, node);
        world.set(World.DISK, node, persisted);
        world.set(World.NODE_STATE, node, cache.started(node, voterStates.get(persisted), inSync(world, node)));
        if (scenario.isCandidate(node)) {
            world.set(World.GUARD, node, 0);
            clients.onMasterStopped(world, node);
        }
        handle(world, node, new Event.LocalStatusChanged(ReplicaStatus.EMPTY));
    }

    ClientModel clients() {
        return clients;
    }

    /**
     * Releases the replies that clients may receive, and drops the pre-vote requests of nodes that are no longer in the
     * pre-vote stage.
     */
    void finishStep(World world) {
        if (scenario.isSynchronous()) {
            clients.releaseReplies(world);
        }
        int[] inFlight = world.inFlight();
        for (int envelope : inFlight) {
            int from = cache.envelope(envelope).from();
            if (cache.isPreVote(envelope)
                    && !cache.isReply(envelope)
                    && !(world.isUp(from)
                            && cache.facts(from, world.get(World.NODE_STATE, from))
                                    .preVoting())) {
                world.setInFlight(World.without(world.inFlight(), envelope));
            }
        }
        if (scenario.anyOrder()) {
            world.setInFlight(Arrays.stream(world.inFlight()).sorted().toArray());
        }
    }

    // History that the safety checks need

    private Votes votes(World world, int node) {
        int id = world.get(World.VOTES, node);
        return id == 0 ? NO_VOTES : votes.get(id);
    }

    private void recordVote(World world, int node, int event) {
        if (scenario.isCandidate(node)
                && cache.event(event) instanceof Event.Received(NodeId from, Promise promise)
                && cache.facts(node, world.get(World.NODE_STATE, node)).voteEpoch() == promise.epoch()) {
            Position position = promise.status().position();
            Votes updated = votes(world, node).with(promise.epoch(), Scenario.node(from), position);
            world.set(World.VOTES, node, votes.intern(updated));
        }
    }

    private void clearObsoleteVotes(World world, int node) {
        if (scenario.isCandidate(node)
                && cache.facts(node, world.get(World.NODE_STATE, node)).voteEpoch()
                        != votes(world, node).epoch()) {
            world.set(World.VOTES, node, 0);
        }
    }

    private void age(World world, int leader, RoundShift roundShift) {
        if (roundShift.advance() > 0) {
            age(world, leader, roundShift.epoch(), roundShift.advance());
        }
        if (roundShift.endedEpoch() > 0) {
            age(world, leader, roundShift.endedEpoch(), Integer.MAX_VALUE);
        }
    }

    private void age(World world, int leader, long epoch, long advance) {
        world.setInFlight(age(world.inFlight(), leader, epoch, advance));
        world.setDelayed(Arrays.stream(age(world.delayed(), leader, epoch, advance))
                .sorted()
                .toArray());
    }

    private int[] age(int[] envelopes, int leader, long epoch, long advance) {
        int[] aged = envelopes.clone();
        for (int i = 0; i < aged.length; i++) {
            aged[i] = cache.aged(aged[i], leader, epoch, advance);
        }
        return Arrays.stream(aged).distinct().toArray();
    }
}

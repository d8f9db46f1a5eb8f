package org.mfsha.core.search;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.core.election.Flaw;
import org.mfsha.core.election.NormalizedState;
import org.mfsha.core.election.NormalizedState.NodeSettings;
import org.mfsha.core.election.NormalizedState.Reaction;
import org.mfsha.core.election.NormalizedState.RoundShift;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.search.Outcome.Effect;

/**
 * Assigns IDs to node states, messages and events, and caches the outcome of each event in each node state. The
 * production code therefore runs only once per pair of state and event. Not thread-safe.
 */
final class TransitionCache {
    private final List<NodeSettings> settings;
    private final List<Interner<NormalizedState>> states;
    private final List<List<NodeFacts>> facts;
    private final List<LongTable> outcomeIds;
    private final List<LongTable> advancedStates;
    private final Interner<Envelope> envelopes = new Interner<>();
    private final Interner<Event> events = new Interner<>();
    private final LongTable arrivals = new LongTable();
    private final LongTable aged = new LongTable();
    private final List<Outcome> outcomes = new ArrayList<>();
    private final int tick;

    TransitionCache(Scenario scenario) {
        settings = IntStream.range(0, Scenario.NODES)
                .mapToObj(scenario::nodeSettings)
                .toList();
        states = settings.stream().map(_ -> new Interner<NormalizedState>()).toList();
        facts = settings.stream().<List<NodeFacts>>map(_ -> new ArrayList<>()).toList();
        outcomeIds = settings.stream().map(_ -> new LongTable()).toList();
        advancedStates = settings.stream().map(_ -> new LongTable()).toList();
        tick = events.intern(new Event.Tick());
    }

    int started(int node, VoterState voterState, InSyncSet inSync) {
        return intern(node, NormalizedState.started(settings.get(node), voterState, inSync));
    }

    private int intern(int node, NormalizedState state) {
        int id = states.get(node).intern(state);
        if (id > facts.get(node).size()) {
            facts.get(node).add(NodeFacts.of(state));
        }
        return id;
    }

    NormalizedState state(int node, int id) {
        return states.get(node).get(id);
    }

    NodeFacts facts(int node, int id) {
        return facts.get(node).get(id - 1);
    }

    int tick() {
        return tick;
    }

    int event(Event event) {
        return events.intern(event);
    }

    Event event(int id) {
        return events.get(id);
    }

    /** Returns the ID of the event that delivers the given message. */
    int arrival(int envelope) {
        int event = arrivals.get(envelope);
        if (event == LongTable.NONE) {
            Envelope arrived = envelopes.get(envelope);
            event = event(new Event.Received(Scenario.name(arrived.from()), arrived.message()));
            arrivals.put(envelope, event);
        }
        return event;
    }

    Envelope envelope(int id) {
        return envelopes.get(id);
    }

    int envelope(Envelope envelope) {
        return envelopes.intern(envelope);
    }

    boolean isReply(int envelope) {
        return envelopes.get(envelope).isReply();
    }

    boolean isPreVote(int envelope) {
        return envelopes.get(envelope).isPreVote();
    }

    /** Returns the ID of an in-flight message renumbered after the leader has sent further requests. */
    int aged(int envelope, int leader, long epoch, long rounds) {
        long key = ((((long) envelope * 4 + leader) * 64 + epoch) << 12) + Math.min(rounds, 1000) + 1;
        int id = aged.get(key);
        if (id == LongTable.NONE) {
            id = envelopes.intern(envelopes.get(envelope).aged(leader, epoch, rounds));
            aged.put(key, id);
        }
        return id;
    }

    /** Returns the ID of a node's state one time unit later. */
    int afterTimeUnit(int node, int state) {
        int id = advancedStates.get(node).get(state);
        if (id == LongTable.NONE) {
            id = intern(node, state(node, state).after(Flaw.ONE_UNIT));
            advancedStates.get(node).put(state, id);
        }
        return id;
    }

    Outcome on(int node, int state, int event) {
        long key = ((long) state << 32) + event;
        int id = outcomeIds.get(node).get(key);
        if (id == LongTable.NONE) {
            outcomes.add(compute(node, state, event));
            id = outcomes.size();
            outcomeIds.get(node).put(key, id);
        }
        return outcomes.get(id - 1);
    }

    private Outcome compute(int node, int state, int event) {
        try {
            return outcome(node, state, state(node, state).on(events.get(event)));
        } catch (IllegalArgumentException | IllegalStateException e) {
            if (settings.get(node).flaw() == Flaw.NONE) {
                throw e;
            }
            return new Outcome(
                    state,
                    List.of(),
                    RoundShift.NONE,
                    true); // If an injected flaw trips a sanity check, the node ignores the event.
        }
    }

    private Outcome outcome(int node, int state, Reaction reaction) {
        int after = intern(node, reaction.state());
        List<Effect> effects = reaction.actions().stream()
                .flatMap(action -> effect(node, action))
                .toList();
        boolean idle =
                after == state && effects.isEmpty() && reaction.roundShift().equals(RoundShift.NONE);
        return new Outcome(after, effects, reaction.roundShift(), idle);
    }

    private Stream<Effect> effect(int node, Action action) {
        return switch (action) {
            case Action.Send(var to, var message) ->
                Stream.of(new Effect.Sent(envelopes.intern(new Envelope(node, Scenario.node(to), message))));
            case Action.LogMessage _, Action.CommandResult _, Action.Undrain _ -> Stream.of();
            default -> Stream.of(new Effect.Executed(action));
        };
    }

    /** Returns the numbers of cached node states, messages and decisions as text. */
    String statistics() {
        return states.stream().mapToInt(Interner::size).sum() + " node states, " + envelopes.size() + " messages, "
                + outcomes.size() + " decisions";
    }
}

package org.mfsha.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.core.election.Flaw;
import org.mfsha.core.election.NormalizedState;
import org.mfsha.core.election.NormalizedState.Reaction;
import org.mfsha.core.election.NormalizedState.RoundShift;
import org.mfsha.core.election.ReferenceNode;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.SyncStandbys;

/**
 * Checks that state normalization does not affect any decision. Normalized nodes and unmodified coordinators handle the
 * same random events side by side and must emit the same actions.
 */
final class StateNormalizerTest {
    private static final int WALKS = 300;
    private static final int STEPS = 400;

    /** An in-flight message in its original and its normalized form. */
    private record Pair(Envelope reference, Envelope normalized) {}

    private final List<ReferenceNode> references = new ArrayList<>();
    private final List<NormalizedState> states = new ArrayList<>();
    private final List<Pair> inFlight = new ArrayList<>();
    private Scenario scenario;
    private long elections;

    static Stream<Scenario> scenarios() {
        return Stream.of(Scenario.withLeaderA(), Scenario.ofThreeCandidates().with(Fault.SYNC_STANDBY, 0));
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void normalizedAndReferenceNodesEmitSameActions(Scenario searched) {
        scenario = searched;
        for (int walk = 0; walk < WALKS; walk++) {
            walk(new Random(walk));
        }
        assertThat(elections).isGreaterThan(WALKS);
    }

    private void walk(Random random) {
        references.clear();
        states.clear();
        inFlight.clear();
        for (int node = 0; node < Scenario.NODES; node++) {
            references.add(new ReferenceNode(scenario.nodeSettings(node), VoterState.INITIAL, 1_000));
            states.add(NormalizedState.started(scenario.nodeSettings(node), VoterState.INITIAL, InSyncSet.UNKNOWN));
            reportStatus(node);
        }
        for (int step = 0; step < STEPS; step++) {
            int chance = random.nextInt(100);
            if (inFlight.isEmpty() || chance < 12) {
                IntStream.range(0, Scenario.NODES).forEach(this::advanceTime);
            } else if (chance < 95) {
                deliver(chance < 20 ? random.nextInt(inFlight.size()) : 0);
            } else if (chance < 96) {
                setSyncStandby(random.nextInt(Scenario.NODES), random.nextInt(Scenario.NODES));
            } else if (chance < 99) {
                inFlight.remove(random.nextInt(inFlight.size()));
            } else {
                restart(random.nextInt(Scenario.NODES));
            }
        }
    }

    private void advanceTime(int node) {
        references.get(node).advanceClock(Flaw.ONE_UNIT);
        states.set(node, states.get(node).after(Flaw.ONE_UNIT));
        assertThat(states.get(node).isDue()).isEqualTo(references.get(node).isDue());
        if (states.get(node).isDue()) {
            handle(node, new Event.Tick(), new Event.Tick());
        }
    }

    private void deliver(int index) {
        Pair pair = inFlight.remove(index);
        var from = Scenario.name(pair.reference().from());
        handle(
                pair.reference().to(),
                new Event.Received(from, pair.reference().message()),
                new Event.Received(from, pair.normalized().message()));
    }

    /**
     * Sets the synchronous standby of a node, or clears it if both indexes are equal. Has no effect unless the node is
     * the leader.
     */
    private void setSyncStandby(int leader, int standby) {
        if (scenario.isSynchronous()) {
            long epoch = references.get(leader).voterState().accepted().epoch();
            var event = new Event.SyncStandbysChanged(
                    epoch, new SyncStandbys(0, standby == leader ? Set.of() : Set.of(Scenario.name(standby)), true));
            handle(leader, event, event);
        }
    }

    private void restart(int node) {
        VoterState voterState = references.get(node).voterState();
        references.set(node, new ReferenceNode(scenario.nodeSettings(node), voterState, 1_000_000));
        states.set(node, NormalizedState.started(scenario.nodeSettings(node), voterState, InSyncSet.UNKNOWN));
        reportStatus(node);
    }

    private void reportStatus(int node) {
        if (scenario.isCandidate(node)) {
            var reported = new Event.LocalStatusChanged(ModelReplica.INITIAL
                    .inEpoch(references.get(node).voterState().accepted().epoch())
                    .status(true));
            handle(node, reported, reported);
        }
    }

    private void handle(int node, Event reference, Event normalized) {
        List<Action> expected = references.get(node).on(reference);
        Reaction reaction = states.get(node).on(normalized);
        states.set(node, reaction.state());
        assertThat(withoutGrantRounds(reaction.actions()))
                .isEqualTo(withoutGrantRounds(references.get(node).normalized(expected)));
        age(node, reaction.roundShift());
        var next = new ArrayList<Event>();
        for (int i = 0; i < expected.size(); i++) {
            if (expected.get(i) instanceof Action.Send(var to, var message)
                    && reaction.actions().get(i) instanceof Action.Send(var _, var normalizedMessage)) {
                int receiver = Scenario.node(to);
                inFlight.add(new Pair(
                        new Envelope(node, receiver, message), new Envelope(node, receiver, normalizedMessage)));
            } else if (expected.get(i) instanceof Action.StartServing(var lineage, long _, boolean _)) {
                elections++;
                next.add(new Event.MasterListening(lineage.epoch()));
            } else if (expected.get(i) instanceof Action.FetchTail(var from, var _)) {
                next.add(new Event.TailFailed(from, "never"));
            }
        }
        next.forEach(event -> handle(node, event, event));
    }

    /** Clears the round of each grant. It echoes the round of the request, which the two models number differently. */
    private static List<Action> withoutGrantRounds(List<Action> actions) {
        return actions.stream()
                .map(action -> action
                                instanceof
                                Action.Send(
                                        var to,
                                        Grant(long epoch, long _, long accepted, var status, long pause, var stored))
                        ? new Action.Send(to, new Grant(epoch, 0, accepted, status, pause, stored))
                        : action)
                .toList();
    }

    private void age(int leader, RoundShift roundShift) {
        inFlight.replaceAll(pair -> new Pair(
                pair.reference(),
                pair.normalized()
                        .aged(leader, roundShift.epoch(), roundShift.advance())
                        .aged(leader, roundShift.endedEpoch(), Integer.MAX_VALUE)));
        if (scenario.isSynchronous()) { // A leader may still act on such messages; the search does not model that.
            inFlight.removeIf(pair -> pair.normalized().hasExpiredRound());
        }
    }
}

package org.mfsha.agent.runtime;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import org.mfsha.agent.network.messages.PeerCodec;
import org.mfsha.agent.network.messages.PeerMessage;
import org.mfsha.agent.network.requests.RequestType;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.takeover.PhaseTimer;
import org.mfsha.agent.takeover.TakeoverTimer;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.TakeoverRecord;

/**
 * Warms up the JVM by simulating elections among three nodes, in memory and on virtual time. Takeovers are rare but
 * must be fast, so the election code is loaded, linked and compiled in advance.
 */
final class JitWarmup {
    private static final List<NodeId> CANDIDATES = List.of(new NodeId("a"), new NodeId("b"));
    private static final List<NodeId> WITNESSES = List.of(new NodeId("w"));
    private static final long STEP_NANOS = 5_000_000;
    private static final int STEPS_PER_ELECTION = 400;

    private final Map<NodeId, Coordinator> nodes = new HashMap<>();
    private final TakeoverTimer takeoverTimer = new TakeoverTimer(Duration.ZERO);
    private final Queue<InFlightMessage> network = new ArrayDeque<>();
    private long now;

    private record InFlightMessage(NodeId from, NodeId to, PeerMessage message) {}

    private JitWarmup() {
        var data = new ReplicaStatus(new Position(0, 1), 1, true);
        for (NodeId node : List.of(CANDIDATES.get(0), CANDIDATES.get(1), WITNESSES.get(0))) {
            var members = new Membership(node, CANDIDATES, WITNESSES);
            nodes.put(node, new Coordinator(members, Timing.lan(), Action.VoterState.INITIAL, now));
            handle(node, new Event.LocalStatusChanged(CANDIDATES.contains(node) ? data : ReplicaStatus.EMPTY));
        }
    }

    /** Runs the given number of simulations, which takes a fraction of a second. */
    static void run(int elections) {
        PeerCodec.prepare(PeerMessage.class);
        PeerCodec.prepare(Message.class);
        for (RequestType<?, ?> type : Requests.ALL) {
            PeerCodec.prepare(type.body());
            PeerCodec.prepare(type.reply());
        }
        for (int i = 0; i < elections; i++) {
            var warmup = new JitWarmup();
            warmup.elect();
            warmup.nodes.remove(CANDIDATES.getFirst()); // Simulates a leader failure.
            warmup.elect();
        }
        var record = new TakeoverRecord(
                1,
                "a",
                Optional.empty(),
                "rehearsal",
                Instant.EPOCH,
                Optional.empty(),
                new PhaseTimer().phases(),
                List.of(),
                0,
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
        RecordJson.parse(TakeoverRecord.class, RecordJson.toLine(record));
    }

    private void elect() {
        for (int step = 0; step < STEPS_PER_ELECTION; step++) {
            now += STEP_NANOS;
            for (NodeId node : List.copyOf(nodes.keySet())) {
                handle(node, new Event.Tick());
            }
            deliver();
        }
    }

    private void deliver() {
        for (InFlightMessage sent = network.poll(); sent != null; sent = network.poll()) {
            try {
                if (nodes.containsKey(sent.to())
                        && PeerCodec.decode(PeerCodec.encode(sent.message()))
                                instanceof PeerMessage.ElectionMessage(long _, long _, var message)) {
                    handle(sent.to(), new Event.Received(sent.from(), message));
                }
            } catch (IOException e) {
                throw new IllegalStateException("could not decode a message that this agent encoded", e);
            }
        }
    }

    private void handle(NodeId node, Event event) {
        Coordinator coordinator = requireNonNull(nodes.get(node));
        List<Action> actions = coordinator.handle(event, now);
        takeoverTimer.observe(coordinator.view(now));
        for (Action action : actions) {
            switch (action) {
                case Action.Send(NodeId to, var message) ->
                    network.add(new InFlightMessage(node, to, new PeerMessage.ElectionMessage(0, message)));
                case Action.StartServing(var lineage, long _, boolean _) ->
                    handle(node, new Event.MasterListening(lineage.epoch()));
                default -> {}
            }
        }
    }
}

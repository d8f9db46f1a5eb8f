package org.mfsha.core.election;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Runs the coordinators of the candidates a and b and the witness w on a lossless network. Nodes that the test does not
 * add are down. The test supplies each node's replica status.
 */
final class ThreeNodeCluster {
    private static final long MILLI = 1_000_000L;
    private static final long STEP = 5 * MILLI;
    private static final int STEPS_PER_REPORT = 50;

    private final Map<NodeId, Coordinator> nodes = new LinkedHashMap<>();
    private final Map<NodeId, LongFunction<ReplicaStatus>> statuses = new HashMap<>();
    private final Map<NodeId, Boolean> servesFetches = new HashMap<>();
    private final Queue<QueuedEvent> pendingEvents = new ArrayDeque<>();
    private Optional<Start> start = Optional.empty();
    private Function<Lineage, InSyncSet> inSync = ScriptedNode::bothInSync;
    private long now;
    private int fetches;
    private long fetchTimeout;
    private final Map<Long, QueuedEvent> timeouts = new HashMap<>();

    /** Records that a node has started serving. */
    record Start(NodeId node, Lineage lineage, boolean complete, long atMillis) {}

    private record QueuedEvent(NodeId to, Event event) {}

    /** Adds a node with the given voter state. Its replica status is a function of the time in milliseconds. */
    ThreeNodeCluster with(NodeId node, long promised, Lineage accepted, LongFunction<ReplicaStatus> status) {
        var members = new Membership(node, List.of(ScriptedNode.A, ScriptedNode.B), List.of(ScriptedNode.W));
        nodes.put(
                node,
                new Coordinator(
                        members, ScriptedNode.TIMING, new VoterState(promised, accepted), inSync.apply(accepted), now));
        statuses.put(node, status);
        return this;
    }

    ThreeNodeCluster with(NodeId node, long promised, Lineage accepted, ReplicaStatus status) {
        return with(node, promised, accepted, _ -> status);
    }

    /**
     * Delivers to one node a past lease request of a leader that has since failed, with the given position and in-sync
     * set.
     */
    ThreeNodeCluster receivedRenewal(NodeId receiver, NodeId leader, Position position, NodeId... inSync) {
        return receivedRenewal(receiver, leader, new InSyncSet(position.epoch(), 1, position, List.of(inSync)));
    }

    ThreeNodeCluster receivedRenewal(NodeId receiver, NodeId leader, InSyncSet inSync) {
        var status = ScriptedNode.cold(inSync.epoch(), inSync.position().version());
        var renew = new Message.Renew(inSync.epoch(), 1, true, status, Pause.NONE, inSync);
        nodes.get(receiver).handle(new Event.Received(leader, renew), now);
        return this;
    }

    /** Sets the in-sync set on the disks of the nodes that are added later. By default, it contains a and b. */
    ThreeNodeCluster withStored(InSyncSet stored) {
        inSync = _ -> stored;
        return this;
    }

    /** Queues a message for all nodes except the sender, whose own state does not change. */
    ThreeNodeCluster broadcast(NodeId from, Message message) {
        nodes.keySet().stream()
                .filter(node -> !node.equals(from))
                .forEach(node -> pendingEvents.add(new QueuedEvent(node, new Event.Received(from, message))));
        return this;
    }

    /** Makes fetches from the given node succeed. */
    ThreeNodeCluster allowFetchFrom(NodeId node) {
        servesFetches.put(node, true);
        return this;
    }

    /** Makes fetches fail only after the given time, which must be a multiple of 5 ms. */
    ThreeNodeCluster withFetchTimeout(long millis) {
        fetchTimeout = millis * MILLI;
        return this;
    }

    /** Runs until a node starts serving or the given time has elapsed. */
    ThreeNodeCluster run(long millis) {
        long end = now + millis * MILLI;
        for (int step = 0; now < end && start.isEmpty(); step++, now += STEP) {
            for (NodeId node : nodes.keySet()) {
                Event event = step % STEPS_PER_REPORT == 0
                        ? new Event.LocalStatusChanged(statuses.get(node).apply(now / MILLI))
                        : new Event.Tick();
                pendingEvents.add(new QueuedEvent(node, event));
            }
            Optional.ofNullable(timeouts.remove(now)).ifPresent(pendingEvents::add);
            deliver();
        }
        return this;
    }

    private void deliver() {
        for (int delivered = 0; !pendingEvents.isEmpty(); delivered++) {
            if (delivered > 1_000) {
                throw new AssertionError("the nodes exchange messages endlessly: " + pendingEvents.peek());
            }
            QueuedEvent queued = pendingEvents.remove();
            NodeId node = queued.to();
            for (Action action : nodes.get(node).handle(queued.event(), now)) {
                execute(node, action);
            }
        }
    }

    private void execute(NodeId node, Action action) {
        switch (action) {
            case Action.Send(NodeId to, Message message)
            when nodes.containsKey(to) -> pendingEvents.add(new QueuedEvent(to, new Event.Received(node, message)));
            case Action.StartServing(Lineage lineage, long _, boolean complete) ->
                start = Optional.of(new Start(node, lineage, complete, now / MILLI));
            case Action.FetchTail(NodeId from, Position upTo) -> fetch(node, from, upTo);
            case Action.TruncateLog(long fromVersion, long _) -> {
                long epoch = statuses.get(node).apply(now / MILLI).position().epoch();
                statuses.put(node, _ -> ScriptedNode.hot(epoch, fromVersion));
            }
            default -> {}
        }
    }

    private void fetch(NodeId node, NodeId from, Position upTo) {
        fetches++;
        if (servesFetches.getOrDefault(from, false)) {
            ReplicaStatus complete = new ReplicaStatus(
                            upTo, statuses.get(node).apply(now / MILLI).metadataId(), true)
                    .withDoubt(statuses.get(node).apply(now / MILLI).doubt());
            statuses.put(node, _ -> complete);
            pendingEvents.add(new QueuedEvent(node, new Event.TailFetched(complete)));
        } else {
            var failure = new QueuedEvent(node, new Event.TailFailed(from, "the entries are not available"));
            if (fetchTimeout == 0) {
                pendingEvents.add(failure);
            } else {
                timeouts.put(now + fetchTimeout, failure);
            }
        }
    }

    /** Returns the start of service, or empty if no node has started serving. */
    Optional<Start> start() {
        return start;
    }

    /** Submits an operator command to a node and returns the result. */
    Action.CommandResult submit(NodeId node, Event.Command command) {
        List<Action> actions = nodes.get(node).handle(command, now);
        actions.forEach(action -> execute(node, action));
        return actions.stream()
                .filter(Action.CommandResult.class::isInstance)
                .map(Action.CommandResult.class::cast)
                .findFirst()
                .orElseThrow();
    }

    /** Returns a node's current view of the cluster. */
    Coordinator.View view(NodeId node) {
        return nodes.get(node).view(now);
    }

    int fetches() {
        return fetches;
    }
}

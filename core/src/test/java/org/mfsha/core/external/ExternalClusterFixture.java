package org.mfsha.core.external;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Base class for tests of external election. Runs three nodes on a virtual clock that advances in steps of 10 ms. The
 * test acts as the external failover manager.
 */
abstract class ExternalClusterFixture {
    static final long MILLI = 1_000_000;
    static final long SETTLE = 1_200 * MILLI;
    static final NodeId A = new NodeId("a");
    static final NodeId B = new NodeId("b");
    static final NodeId C = new NodeId("c");
    static final List<NodeId> ALL = List.of(A, B, C);

    record SentMessage(NodeId from, Action.Send send) {}

    final Map<NodeId, ExternalCoordinator> nodes = new HashMap<>();
    final Map<NodeId, List<Action>> actions = new HashMap<>();
    final Queue<SentMessage> inFlight = new ArrayDeque<>();
    final Set<NodeId> isolated = new HashSet<>();
    final Set<NodeId> virtualIpHolders = new HashSet<>();
    long now = 1_000 * MILLI;

    @BeforeEach
    void start() {
        for (NodeId node : ALL) {
            nodes.put(
                    node,
                    new ExternalCoordinator(
                            new Membership(node, ALL, List.of()), Timing.lan(), SETTLE, VoterState.INITIAL, now));
            actions.put(node, new ArrayList<>());
            setPosition(node, 0, 100);
        }
    }

    void restart(NodeId node, Lineage accepted, long epoch, long version) {
        var voterState = new VoterState(accepted.epoch(), accepted);
        nodes.put(
                node,
                new ExternalCoordinator(new Membership(node, ALL, List.of()), Timing.lan(), SETTLE, voterState, now));
        setPosition(node, epoch, version);
    }

    void makeLeader(NodeId node) {
        promote(node);
        run(1_300);
        handle(node, new Event.MasterListening(epoch(node)));
        run(20);
        assertThat(nodes.get(node).view(now).leading()).contains(LeaderStage.SERVING);
    }

    void demote(NodeId node) {
        long served = epoch(node);
        handle(node, new Event.DemoteRequested("test"));
        removeVirtualIp(node);
        handle(node, new Event.Drained(served, new Position(served, 100)));
        setPosition(node, served, 100);
    }

    long epoch(NodeId node) {
        return nodes.get(node).view(now).leaderEpoch();
    }

    void promote(NodeId node) {
        virtualIpHolders.add(node);
        handle(node, new Event.VirtualIpObserved(true));
        handle(node, new Event.PromoteRequested());
    }

    void removeVirtualIp(NodeId node) {
        virtualIpHolders.remove(node);
        handle(node, new Event.VirtualIpObserved(false));
    }

    void setPosition(NodeId node, long epoch, long version) {
        handle(node, new Event.LocalStatusChanged(new ReplicaStatus(new Position(epoch, version), 7, true)));
    }

    Action.CommandResult check(NodeId node) {
        handle(node, new Event.CheckRequested());
        return last(node, Action.CommandResult.class);
    }

    void run(long millis) {
        for (long end = now + millis * MILLI; now < end; now += 10 * MILLI) {
            ALL.forEach(node -> handle(node, new Event.VirtualIpObserved(virtualIpHolders.contains(node))));
            for (int waiting = inFlight.size(); waiting > 0; waiting--) {
                SentMessage sent = inFlight.remove();
                if (!isolated.contains(sent.from())
                        && !isolated.contains(sent.send().to())) {
                    handle(
                            sent.send().to(),
                            new Event.Received(sent.from(), sent.send().message()));
                }
            }
        }
    }

    void handle(NodeId node, Event event) {
        for (Action action : nodes.get(node).handle(event, now)) {
            if (action instanceof Action.Send send) {
                inFlight.add(new SentMessage(node, send));
            } else {
                actions.get(node).add(action);
            }
        }
    }

    <T extends Action> Optional<T> first(NodeId node, Class<T> type) {
        return actions.get(node).stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst();
    }

    <T extends Action> T last(NodeId node, Class<T> type) {
        return actions.get(node).stream()
                .filter(type::isInstance)
                .map(type::cast)
                .reduce((_, later) -> later)
                .orElseThrow();
    }
}

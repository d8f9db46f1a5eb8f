package org.mfsha.agent.leader.connections;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.requests.InMemoryRequester;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;

final class AbandonedChunkLocksTest {
    private static final NodeId M2 = new NodeId("m2");
    private static final NodeId M3 = new NodeId("m3");
    private static final long FIRST_VERSION = 500;

    private final Set<NodeId> knowing = new HashSet<>();
    private final Set<NodeId> refused = new HashSet<>();
    private final List<NodeId> switchovers = new ArrayList<>();
    private long now;

    private final AbandonedChunkLocks task = new AbandonedChunkLocks(
            FIRST_VERSION,
            () -> List.of(M2, M3),
            (node, name, body) -> standby(node).transmit(node, name, body),
            this::switchOver,
            () -> now);

    private Requester standby(NodeId node) {
        return new InMemoryRequester(new RequestHandlers()
                .add(
                        Requests.ABANDONED_LOCKS,
                        since -> new Requests.Count(since.value() == FIRST_VERSION && knowing.contains(node) ? 1 : 0)));
    }

    private Optional<String> switchOver(NodeId successor, String description) {
        if (refused.contains(successor)) {
            return Optional.of("refused: " + description);
        }
        switchovers.add(successor);
        return Optional.empty();
    }

    private void runAfter(Duration time) throws InterruptedException {
        now += time.toNanos();
        assertThat(task.runRound()).isPresent();
    }

    @Test
    void switchesOverOnlyAfterAMountHasEndedAndOnlyToAStandbyThatKnowsItsLock() throws InterruptedException {
        knowing.add(M3);
        runAfter(Duration.ZERO);
        assertThat(switchovers).isEmpty();

        task.mountsEnded();
        runAfter(Duration.ZERO);

        assertThat(switchovers).containsExactly(M3);
    }

    @Test
    void keepsAskingUntilTheLocksHaveExpired() throws InterruptedException {
        task.mountsEnded();
        runAfter(Duration.ZERO);
        assertThat(switchovers).isEmpty();
        knowing.add(M2);

        runAfter(Duration.ofSeconds(119));
        runAfter(Duration.ofSeconds(1));

        assertThat(switchovers).containsExactly(M2);
    }

    @Test
    void triesTheNextStandbyIfASwitchoverIsRefused() throws InterruptedException {
        knowing.addAll(List.of(M2, M3));
        refused.add(M2);

        task.mountsEnded();
        runAfter(Duration.ZERO);

        assertThat(switchovers).containsExactly(M3);
    }
}

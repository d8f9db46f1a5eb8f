package org.mfsha.agent.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.election.Coordinator.LeaderStage;

final class HookEventsTest {
    private static final HookEvent STARTED = new HookEvent(HookType.LEADER_START, 4, "lease-lost", "m1");

    private final HookEvents events = new HookEvents();

    private List<HookEvent> drainEvents() {
        List<HookEvent> drained = new ArrayList<>();
        for (Optional<HookEvent> next = events.poll(); next.isPresent(); next = events.poll()) {
            drained.add(next.get());
        }
        return drained;
    }

    private List<HookType> drainTypes() {
        return drainEvents().stream().map(HookEvent::type).toList();
    }

    private void serve() {
        events.observe(Views.leading(LeaderStage.SERVING));
        drainEvents();
    }

    @Test
    void emitsLeaderStopAtAgentStartup() {
        events.observe(Views.following());

        assertThat(drainEvents()).containsExactly(new HookEvent(HookType.LEADER_STOP, 0, "agent-started", ""));
    }

    @Test
    void emitsLeaderStartOnlyWhenMasterIsServing() {
        drainEvents();
        events.observe(Views.leading(LeaderStage.ELECTED));
        events.observe(Views.leading(LeaderStage.STARTING));
        assertThat(events.hasPending()).isFalse();

        events.observe(Views.leading(LeaderStage.SERVING));
        assertThat(events.hasPending()).isTrue();
        assertThat(drainEvents()).containsExactly(STARTED);
    }

    @Test
    void emitsNoEventOnEpochBump() {
        serve();
        events.observe(Views.afterEpochBump());

        assertThat(drainEvents()).isEmpty();
    }

    @Test
    void leaderStartAfterEpochBumpReportsOriginalTakeoverReason() {
        drainEvents();
        events.observe(Views.afterEpochBump());

        assertThat(drainEvents()).containsExactly(new HookEvent(HookType.LEADER_START, 6, "lease-lost", "m1"));
    }

    @ParameterizedTest
    @CsvSource({
        "SWITCHING_OVER, switchover",
        "SUSPENDED, lease-lost",
        "SERVING, lease-lost",
        "SALVAGING, master-lost",
        "DOWN, master-lost"
    })
    void emitsLeaderStopWithReason(LeaderStage last, String reason) {
        serve();
        events.observe(Views.leading(last));
        events.observe(Views.following());

        assertThat(drainEvents()).containsExactly(new HookEvent(HookType.LEADER_STOP, 4, reason, ""));
    }

    @ParameterizedTest
    @CsvSource({"SWITCHING_OVER", "SUSPENDED"})
    void emitsNoEventWhileServingMayResume(LeaderStage stage) {
        serve();
        events.observe(Views.leading(stage));
        assertThat(drainEvents()).isEmpty();

        events.observe(Views.leading(LeaderStage.SERVING));
        assertThat(drainEvents()).isEmpty();
    }

    @Test
    void emitsLeaderStopWhenMasterFailsDuringPause() {
        serve();
        events.observe(Views.leading(LeaderStage.DOWN));

        assertThat(drainTypes()).containsExactly(HookType.LEADER_STOP);
    }

    @Test
    void coalescesUndeliveredEventsToLatestState() {
        serve();
        events.observe(Views.following());
        events.observe(Views.leading(LeaderStage.SERVING));
        events.observe(Views.following());

        assertThat(drainTypes()).containsExactly(HookType.LEADER_STOP);
    }

    @Test
    void emitsNoEventIfStateRevertsBeforeDelivery() {
        serve();
        events.observe(Views.following());
        events.observe(Views.leading(LeaderStage.SERVING));

        assertThat(drainEvents()).isEmpty();
    }

    @Test
    void emitsRedundancyLostOnceAfterGracePeriodThenRestored() {
        serve();
        events.observe(false, Optional.empty(), 100);
        events.observe(false, Optional.empty(), 100 + HookEvents.GRACE_PERIOD_NANOS - 1);
        assertThat(drainEvents()).isEmpty();

        events.observe(false, Optional.empty(), 100 + HookEvents.GRACE_PERIOD_NANOS);
        events.observe(false, Optional.empty(), 100 + 2 * HookEvents.GRACE_PERIOD_NANOS);
        assertThat(drainTypes()).containsExactly(HookType.REDUNDANCY_LOST);

        events.observe(true, Optional.empty(), 101 + 2 * HookEvents.GRACE_PERIOD_NANOS);
        assertThat(drainTypes()).containsExactly(HookType.REDUNDANCY_RESTORED);
    }

    @Test
    void ignoresStandbyOutageShorterThanGracePeriod() {
        serve();
        events.observe(true, Optional.empty(), 0);
        drainEvents();
        events.observe(false, Optional.empty(), 1);
        events.observe(true, Optional.empty(), HookEvents.GRACE_PERIOD_NANOS);
        events.observe(false, Optional.empty(), HookEvents.GRACE_PERIOD_NANOS + 1);
        events.observe(false, Optional.empty(), 2 * HookEvents.GRACE_PERIOD_NANOS);

        assertThat(drainEvents()).isEmpty();
    }

    @Test
    void emitsRedundancyEventsOnlyAsLeaderAndOnEachNewLeadership() {
        drainEvents();
        events.observe(true, Optional.empty(), 0);
        assertThat(drainEvents()).isEmpty();

        serve();
        events.observe(true, Optional.empty(), 1);
        List<HookEvent> restored = drainEvents();
        assertThat(restored).extracting(HookEvent::type).containsExactly(HookType.REDUNDANCY_RESTORED);
        assertThat(restored).allMatch(events::isLatest);

        events.observe(Views.following());
        events.observe(true, Optional.empty(), 2);
        assertThat(restored).as("another node is the leader").noneMatch(events::isLatest);
        assertThat(drainTypes()).containsExactly(HookType.LEADER_STOP);

        serve();
        events.observe(true, Optional.empty(), 3);
        assertThat(drainTypes()).containsExactly(HookType.REDUNDANCY_RESTORED);
    }

    @Test
    void emitsSynchronousLostAfterGracePeriod() {
        serve();
        events.observe(true, Optional.of(true), 0);
        assertThat(drainTypes()).containsExactly(HookType.REDUNDANCY_RESTORED, HookType.SYNCHRONOUS_RESTORED);

        events.observe(true, Optional.of(false), 1);
        assertThat(drainEvents()).isEmpty();
        events.observe(true, Optional.of(false), 1 + HookEvents.GRACE_PERIOD_NANOS);
        assertThat(drainTypes()).containsExactly(HookType.SYNCHRONOUS_LOST);
    }

    @Test
    void repeatsLeaderStartWithBackoffWhileNoClientIsConnected() {
        long now = 100;
        events.observeConnections(false, now);
        serve();
        events.observeConnections(false, now += HookEvents.GRACE_PERIOD_NANOS - 1);
        assertThat(drainEvents()).isEmpty();

        events.observeConnections(false, now += 1);
        assertThat(drainEvents()).containsExactly(STARTED);
        events.observeConnections(false, now += HookEvents.GRACE_PERIOD_NANOS);
        assertThat(drainEvents()).isEmpty();
        events.observeConnections(false, now += HookEvents.GRACE_PERIOD_NANOS);
        assertThat(drainEvents()).containsExactly(STARTED);

        events.observeConnections(true, now += HookEvents.GRACE_PERIOD_NANOS);
        events.observeConnections(false, now + HookEvents.GRACE_PERIOD_NANOS - 1);
        assertThat(drainEvents()).isEmpty();
    }

    @Test
    void emitsLeaderStopOnShutdownOnlyOnce() {
        serve();
        events.onShutdown();
        assertThat(drainEvents()).containsExactly(new HookEvent(HookType.LEADER_STOP, 4, "agent-stopped", ""));

        events.onShutdown();
        assertThat(drainEvents()).isEmpty();
    }
}

package org.mfsha.agent.hooks;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.election.Coordinator.View;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.node.status.RecordJson;

/**
 * Determines the next hook event from this node's view of the cluster. Performs no I/O; the caller passes in the time.
 * Not thread-safe.
 *
 * <p>Three topics are tracked: whether this node's mfsmaster is serving, whether a hot standby exists, and whether a
 * synchronous standby has every acknowledged change. For each topic, only the latest state is delivered, and only if it
 * differs from the state delivered last. The first event after the agent starts is {@code leader stop}, because the
 * host may have crashed while it was the leader.
 */
final class HookEvents {
    /**
     * How long a standby must be missing before a {@code lost} event is raised. Also the initial delay before the start
     * hooks are repeated.
     */
    static final long GRACE_PERIOD_NANOS = 10_000_000_000L;

    private static final long MAX_BACKOFF_NANOS = TimeUnit.HOURS.toNanos(1);

    private final Topic service = new Topic();
    private final LeaderCondition redundancy =
            new LeaderCondition(HookType.REDUNDANCY_LOST, HookType.REDUNDANCY_RESTORED);
    private final LeaderCondition synchronousReplication =
            new LeaderCondition(HookType.SYNCHRONOUS_LOST, HookType.SYNCHRONOUS_RESTORED);
    private String stopReason = "";
    /** Whether mfsmaster is currently allowed to serve. False while an expired lease may still be renewed. */
    private boolean mayServe;

    private long connectedAt;
    private long backoffNanos = GRACE_PERIOD_NANOS;

    HookEvents() {
        service.update(new HookEvent(HookType.LEADER_STOP, 0, "agent-started", ""));
    }

    /** Updates the serving state after the core has handled an event. */
    void observe(View view) {
        mayServe = view.leading()
                .filter(stage -> stage == LeaderStage.SERVING || stage == LeaderStage.SWITCHING_OVER)
                .isPresent();
        if (view.leading().isEmpty()) {
            recordStop(stopReason);
            return;
        }
        LeaderStage stage = view.leading().get();
        switch (stage) {
            case SERVING -> {
                if (!isStarted()) {
                    service.update(startEvent(view.lineage()));
                }
                stopReason = "lease-lost"; // The default reason: this node stalled and another node took over.
            }
            case SALVAGING, DOWN -> {
                stopReason = "master-lost";
                recordStop(stopReason);
            }
            // Both stages may be temporary. If the node resumes serving, no hook has to run.
            case SWITCHING_OVER -> stopReason = "switchover";
            case SUSPENDED -> stopReason = "lease-lost";
            case ELECTED, STARTING -> {}
        }
    }

    /**
     * Updates the redundancy and synchronous replication topics. Called periodically.
     *
     * @param hotStandby whether a reachable node is ready to take over
     * @param synchronous whether synchronous replication is active; empty if it is disabled or failover is paused
     * @param now the monotonic time in nanoseconds
     */
    void observe(boolean hotStandby, Optional<Boolean> synchronous, long now) {
        redundancy.update(isStarted() ? Optional.of(hotStandby) : Optional.empty(), now);
        synchronousReplication.update(isStarted() ? synchronous : Optional.empty(), now);
    }

    /**
     * Repeats the {@code leader start} event while no other host is connected to this node's mfsmaster. The effect of
     * the start hooks may have been undone: a cloud provider may have applied a request of the previous leader late, or
     * may not have applied a request at all. The delay starts at ten seconds and doubles each time, up to one hour.
     *
     * @param now the monotonic time in nanoseconds
     */
    void observeConnections(boolean hasClients, long now) {
        if (hasClients || !isStarted() || !mayServe) {
            connectedAt = now;
            backoffNanos = GRACE_PERIOD_NANOS;
        } else if (now - connectedAt >= backoffNanos) {
            connectedAt = now;
            backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
            service.redeliver();
        }
    }

    /** Returns whether mfsmaster is currently allowed to serve. */
    boolean mayServe() {
        return mayServe;
    }

    /**
     * Restarts the wait for client connections, because clients may be unable to connect before the start hooks have
     * finished.
     */
    void onStartHooksFinished(long now) {
        connectedAt = now;
    }

    /**
     * Schedules the {@code leader start} event again after its hooks were killed, unless this node has stopped serving
     * since then.
     */
    void repeatStart() {
        if (isStarted()) {
            service.redeliver();
        }
    }

    /**
     * Returns false while an expired lease may still be renewed. No hook should start acting on behalf of the leader in
     * that state.
     */
    boolean isServingStateKnown() {
        return mayServe || !isStarted();
    }

    private boolean hasPendingServiceEvent() {
        return service.isPending() && isServingStateKnown();
    }

    /** Records that the agent is shutting down and mfsmaster has exited. */
    void onShutdown() {
        recordStop("agent-stopped");
        redundancy.topic.reset();
        synchronousReplication.topic.reset();
    }

    /** Returns whether an event is waiting to be delivered. */
    boolean hasPending() {
        return hasPendingServiceEvent() || redundancy.topic.isPending() || synchronousReplication.topic.isPending();
    }

    /** Returns the next pending event, if any, and marks it as delivered. */
    Optional<HookEvent> poll() {
        Optional<HookEvent> serviceEvent = hasPendingServiceEvent() ? service.poll() : Optional.empty();
        return serviceEvent.or(redundancy.topic::poll).or(synchronousReplication.topic::poll);
    }

    /** Returns whether the event is still the latest state of its topic, and that topic still applies to this node. */
    boolean isLatest(HookEvent event) {
        return Stream.of(service, redundancy.topic, synchronousReplication.topic)
                .anyMatch(topic -> topic.latest.map(HookEvent::type).equals(Optional.of(event.type())));
    }

    /** Returns whether the latest serving event is {@code leader start}. */
    private boolean isStarted() {
        return service.latest
                .filter(event -> event.type() == HookType.LEADER_START)
                .isPresent();
    }

    private void recordStop(String reason) {
        if (isStarted()) {
            service.update(new HookEvent(HookType.LEADER_STOP, service.epoch(), reason, ""));
        }
    }

    /**
     * Creates the {@code leader start} event. The reason and the previous leader come from the epoch that started this
     * leadership, not from later epoch bumps.
     */
    private static HookEvent startEvent(Lineage lineage) {
        return new HookEvent(
                HookType.LEADER_START,
                lineage.epoch(),
                RecordJson.label(lineage.latestLogStart().orElseThrow().reason()),
                lineage.beforeLatestLog()
                        .last()
                        .map(EpochRecord::leader)
                        .map(NodeId::name)
                        .orElse(""));
    }

    /**
     * Tracks a condition that a leader should satisfy. Reports {@code restored} immediately, and {@code lost} only
     * after the grace period.
     */
    private final class LeaderCondition {
        private final Topic topic = new Topic();
        private final HookType lost;
        private final HookType restored;
        private OptionalLong missingSince = OptionalLong.empty();

        LeaderCondition(HookType lost, HookType restored) {
            this.lost = lost;
            this.restored = restored;
        }

        /**
         * Updates the condition. An empty value means that it does not apply to this node, which resets the topic; the
         * next leader reports its own state.
         */
        void update(Optional<Boolean> satisfied, long now) {
            missingSince = satisfied.orElse(true) ? OptionalLong.empty() : OptionalLong.of(missingSince.orElse(now));
            if (satisfied.isEmpty()) {
                topic.reset();
            } else if (satisfied.get()) {
                topic.update(new HookEvent(restored, service.epoch(), "", ""));
            } else if (now - missingSince.getAsLong() >= GRACE_PERIOD_NANOS) {
                topic.update(new HookEvent(lost, service.epoch(), "", ""));
            }
        }
    }

    /** Holds the latest state of a topic and the state that was last delivered to the hooks. */
    private static final class Topic {
        private Optional<HookEvent> latest = Optional.empty();
        private Optional<HookType> delivered = Optional.empty();

        void update(HookEvent event) {
            if (latest.filter(current -> current.type() == event.type()).isEmpty()) {
                latest = Optional.of(event);
            }
        }

        long epoch() {
            return latest.map(HookEvent::epoch).orElse(0L);
        }

        boolean isPending() {
            return latest.isPresent() && !latest.map(HookEvent::type).equals(delivered);
        }

        Optional<HookEvent> poll() {
            if (!isPending()) {
                return Optional.empty();
            }
            delivered = latest.map(HookEvent::type);
            return latest;
        }

        void redeliver() {
            delivered = Optional.empty();
        }

        void reset() {
            latest = Optional.empty();
            delivered = Optional.empty();
        }
    }
}

package org.mfsha.node.status;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.NodeKind;

/**
 * Creates status values for tests. When a component is added to {@link Status}, set its value here rather than in each
 * test.
 */
public final class StatusExamples {
    private StatusExamples() {}

    /** Returns a node in epoch 2 that reports no optional values. */
    public static NodeStatus node(String name, NodeKind kind, Role role, boolean hot, boolean reachable) {
        return node(name, kind, role, hot, reachable, List.of());
    }

    /** Returns such a node with degradations. */
    public static NodeStatus node(
            String name, NodeKind kind, Role role, boolean hot, boolean reachable, List<Problem> degradations) {
        Optional<Long> none = Optional.empty();
        return new NodeStatus(
                name,
                kind.label(),
                role,
                reachable,
                hot,
                Optional.empty(),
                2,
                Optional.empty(),
                none,
                Optional.empty(),
                none,
                none,
                degradations,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /**
     * Returns a status without a pause or takeover, in which the leader holds the virtual IP.
     *
     * @param node the node that reports the status
     * @param noLeaderReason used only if there is no leader
     */
    public static Status of(
            String node,
            Optional<String> leader,
            String noLeaderReason,
            long epoch,
            List<NodeStatus> nodes,
            List<Problem> problems) {
        return of(node, leader, noLeaderReason, epoch, 412, nodes, problems);
    }

    /** Returns a status without a pause or takeover, with the given remaining lease time of the leader. */
    public static Status of(
            String node,
            Optional<String> leader,
            String noLeaderReason,
            long epoch,
            long leaseMillis,
            List<NodeStatus> nodes,
            List<Problem> problems) {
        return new Status(
                node,
                leader,
                leader.isPresent() ? Optional.empty() : Optional.of(noLeaderReason),
                Optional.empty(),
                epoch,
                leader.equals(Optional.of(node)) ? leaseMillis : 0,
                Optional.of("10.77.0.100/24"),
                leader,
                nodes,
                Optional.empty(),
                problems,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /** Returns a copy of the status with the given pause. */
    public static Status paused(Status status, PauseStatus pause) {
        Map<String, Object> changed = RecordJson.toMap(status);
        changed.put("pause", RecordJson.toMap(pause));
        return RecordJson.read(Status.class, changed);
    }

    /** Returns a copy of the status with the given recovery status. */
    public static Status recovering(Status status, RecoveryStatus recovery) {
        Map<String, Object> changed = RecordJson.toMap(status);
        changed.put("recovery", RecordJson.toMap(recovery));
        return RecordJson.read(Status.class, changed);
    }

    /** Returns a copy of the status with the given file system. */
    public static Status describing(Status status, FileSystemStatus fileSystem) {
        Map<String, Object> changed = RecordJson.toMap(status);
        changed.put("fileSystem", RecordJson.toMap(fileSystem));
        return RecordJson.read(Status.class, changed);
    }

    /** Returns a recovery in which 42% of the chunk copies are registered. */
    public static RecoveryStatus registering(long elapsedMillis) {
        return new RecoveryStatus(
                true,
                RecoveryStatus.Phase.REGISTRATION,
                elapsedMillis,
                Optional.empty(),
                3,
                4,
                8_400_000,
                20_000_000,
                Optional.of(14_200L),
                12,
                12,
                5,
                130,
                1,
                Optional.empty(),
                Optional.empty(),
                Optional.of("chunkservers to register their chunks"),
                true,
                Optional.empty(),
                Optional.empty());
    }

    /** Returns a recovery that completed after 31 s. */
    public static RecoveryStatus recovered(Optional<String> proxyFailure) {
        return recovered(proxyFailure, Optional.empty());
    }

    /** Returns a recovery that completed after 31 s, with its effect on appends. */
    public static RecoveryStatus recovered(Optional<String> proxyFailure, Optional<AppendOutcome> appends) {
        return recovered(proxyFailure, appends, Optional.empty());
    }

    /** Returns a recovery that completed after 31 s, with its effect on appends and on resent requests. */
    public static RecoveryStatus recovered(
            Optional<String> proxyFailure, Optional<AppendOutcome> appends, Optional<ResendOutcome> resends) {
        return new RecoveryStatus(
                false,
                RecoveryStatus.Phase.COMPLETE,
                31_000,
                Optional.of(26_000L),
                4,
                4,
                19_999_999,
                20_000_000,
                Optional.empty(),
                0,
                14,
                0,
                250,
                2,
                proxyFailure,
                appends,
                Optional.empty(),
                false,
                resends,
                Optional.of(800L));
    }
}

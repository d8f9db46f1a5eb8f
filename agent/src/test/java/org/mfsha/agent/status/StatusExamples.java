package org.mfsha.agent.status;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What tests let an agent answer. A new component of {@link Status} gets its value here, not in each test. */
public final class StatusExamples {
    private StatusExamples() {}

    /**
     * A status without pause and takeover; the leader has the shared address.
     *
     * @param node the node that answers
     * @param whyNoLeader told only when there is no leader
     */
    public static Status of(
            String node,
            Optional<String> leader,
            String whyNoLeader,
            long epoch,
            List<NodeStatus> nodes,
            List<String> problems) {
        return of(node, leader, whyNoLeader, epoch, 412, nodes, problems);
    }

    /** The same with a leader whose lease still runs so long. */
    public static Status of(
            String node,
            Optional<String> leader,
            String whyNoLeader,
            long epoch,
            long leaseMillis,
            List<NodeStatus> nodes,
            List<String> problems) {
        return new Status(
                node,
                leader,
                leader.isPresent() ? Optional.empty() : Optional.of(whyNoLeader),
                epoch,
                leader.equals(Optional.of(node)) ? leaseMillis : 0,
                Optional.of("10.77.0.100/24"),
                leader,
                nodes,
                Optional.empty(),
                problems,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /** The same status in a pause. */
    public static Status paused(Status status, PauseStatus pause) {
        Map<String, Object> changed = RecordJson.toMap(status);
        changed.put("pause", RecordJson.toMap(pause));
        return RecordJson.read(Status.class, changed);
    }

    /** The same status with the state of a recovery. */
    public static Status recovering(Status status, RecoveryStatus recovery) {
        Map<String, Object> changed = RecordJson.toMap(status);
        changed.put("recovery", RecordJson.toMap(recovery));
        return RecordJson.read(Status.class, changed);
    }

    /** A recovery in which 42% of the copies are registered. */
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
                Optional.empty());
    }

    /** A recovery that has completed after 31 s. */
    public static RecoveryStatus recovered(Optional<String> proxyFailure) {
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
                proxyFailure);
    }
}

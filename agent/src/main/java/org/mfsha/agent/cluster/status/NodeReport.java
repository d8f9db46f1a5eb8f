package org.mfsha.agent.cluster.status;

import java.util.List;
import java.util.Optional;

/**
 * Everything that a node tells the others for their status. It travels as JSON over a stream, so nothing is shortened.
 * No election or takeover may depend on it. Immutable.
 *
 * <p>The peers fetch a report whenever it differs from the previous one. On an idle node, no component should therefore
 * change: report the time of an event, and not its age.
 *
 * @param problems the problems that the node has detected and that all nodes list
 * @param notReady why the node cannot take over
 * @param silentEndpoints the leader's endpoints from which the node gets no reply, each as {@code address:port}
 * @param settings the cluster-wide settings in effect on the node
 * @param pauseFailure the failure of the node's mfsmaster that is ignored because of a pause
 * @param takeover the latest takeover if the node has performed it, without its lost changes and its recovery
 * @param serving present while the node's mfsmaster serves
 */
public record NodeReport(
        List<Problem> problems,
        Optional<NotReady> notReady,
        List<String> silentEndpoints,
        List<Setting> settings,
        Optional<String> pauseFailure,
        Optional<TakeoverRecord> takeover,
        Optional<Serving> serving) {
    /** Makes immutable copies of the lists. */
    public NodeReport {
        problems = List.copyOf(problems);
        silentEndpoints = List.copyOf(silentEndpoints);
        settings = List.copyOf(settings);
    }

    /**
     * The reasons why a node cannot take over.
     *
     * @param id the ID of the most important reason, as in the node's heartbeat
     */
    public record NotReady(String id, String message) {}

    /** A key of {@code mfsha.cfg}, and its value. */
    public record Setting(String key, String value) {}

    /**
     * The facts that only the leader knows. {@code ReplicaReport.serving} builds this record for each heartbeat, and
     * must not block. The description of the file system belongs here.
     *
     * @param epoch the epoch of the leader's takeover; a later epoch bump does not change it
     * @param recovery the state of the recovery after that takeover
     */
    public record Serving(long epoch, RecoveryStatus recovery) {}
}

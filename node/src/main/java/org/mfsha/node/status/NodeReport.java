package org.mfsha.node.status;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Everything that a node sends the others for their status. It travels over a stream, so nothing is shortened.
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
 * @param metaloggers the metaloggers that the node remembers
 * @param backup the last backup that was made on the node
 */
public record NodeReport(
        List<Problem> problems,
        Optional<NotReady> notReady,
        List<String> silentEndpoints,
        List<Setting> settings,
        Optional<String> pauseFailure,
        Optional<TakeoverRecord> takeover,
        Optional<Serving> serving,
        Optional<List<KnownMetalogger>> metaloggers,
        Optional<BackupStatus> backup) {
    /** Makes immutable copies of the lists. */
    public NodeReport {
        problems = List.copyOf(problems);
        silentEndpoints = List.copyOf(silentEndpoints);
        settings = List.copyOf(settings);
    }

    /** Returns a report that contains only the given problems. */
    public static NodeReport of(List<Problem> problems) {
        return new NodeReport(
                problems,
                Optional.empty(),
                List.of(),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /** Returns the problem that a node's report is incomplete or old. */
    public static Problem missing(String node, String reason) {
        return new Problem(
                ProblemId.REPORT_MISSING,
                node,
                node + " may have problems that are unknown here",
                reason,
                "run `mfsha status` on " + node);
    }

    /** Returns the values of the settings by their keys. */
    public Map<String, String> settingsByKey() {
        Map<String, String> values = new TreeMap<>();
        settings.forEach(setting -> values.put(setting.key(), setting.value()));
        return values;
    }

    /**
     * The reasons why a node cannot take over.
     *
     * @param id the ID of the most important reason, as in the node's heartbeat
     */
    public record NotReady(String id, String message) {
        /** Returns empty if the message is empty. */
        public static Optional<NotReady> of(String id, String message) {
            return message.isEmpty() ? Optional.empty() : Optional.of(new NotReady(id, message));
        }
    }

    /** A key of {@code mfsha.cfg}, and its value. */
    public record Setting(String key, String value) {
        /** Converts a map to a list that is sorted by key. */
        public static List<Setting> listOf(Map<String, String> values) {
            return values.entrySet().stream()
                    .sorted(Map.Entry.comparingByKey())
                    .map(entry -> new Setting(entry.getKey(), entry.getValue()))
                    .toList();
        }
    }

    /**
     * The facts that only the leader knows. {@code ReplicaReport.serving} builds this record for each heartbeat, and
     * must not block.
     *
     * @param epoch the epoch of the leader's takeover; a later epoch bump does not change it
     * @param recovery the state of the recovery after that takeover
     * @param fileSystem the chunkservers, mounts and chunks
     */
    public record Serving(long epoch, RecoveryStatus recovery, FileSystemStatus fileSystem) {
        /** Returns a copy that also describes the metaloggers. */
        public Serving withMetaloggers(Optional<List<MetaloggerStatus>> metaloggers) {
            return new Serving(
                    epoch,
                    recovery,
                    new FileSystemStatus(
                            fileSystem.chunkservers(),
                            fileSystem.mounts(),
                            fileSystem.chunks(),
                            metaloggers,
                            fileSystem.storageHosts()));
        }
    }
}

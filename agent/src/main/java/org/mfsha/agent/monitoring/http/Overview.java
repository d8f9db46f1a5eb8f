package org.mfsha.agent.monitoring.http;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.mfsha.node.status.ProblemGroup;
import org.mfsha.node.status.ProgramVersion;
import org.mfsha.node.status.TakeoverNotes;
import org.mfsha.node.status.TakeoverRecord;

/**
 * Builds the {@code /overview} response, which the status page polls every second. Its format may change with the page,
 * so other programs should use {@code /status}.
 *
 * @param statusHistory the chart data of the last ten minutes
 * @param leaseDurationMillis the full duration of a lease that has just been renewed
 * @param agents the base URL of each agent, as {@code http://ADDRESS:PORT}, by node name
 */
record Overview(StatusHistory statusHistory, long leaseDurationMillis, Map<String, String> agents) {
    /** The page shows eight takeovers, and the gap before the oldest one depends on a ninth. */
    private static final int MAX_NOTES = 9;

    /**
     * Returns the overview as a map for JSON serialization.
     *
     * @param after the time of the latest data point that the page already has, in milliseconds since the Unix epoch
     */
    Map<String, Object> toMap(Snapshot snapshot, long after) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("status", snapshot.status());
        map.put("problemGroups", ProblemGroup.of(snapshot.status().problems()));
        map.put("leaseDurationMillis", leaseDurationMillis);
        map.put("current", toMap(StatusHistory.DataPoint.of(snapshot)));
        map.put(
                "points",
                statusHistory.after(after).stream().map(Overview::toMap).toList());
        List<TakeoverRecord> takeovers = snapshot.takeovers().stream()
                .filter(takeover -> !takeover.leader().isEmpty())
                .toList();
        List<TakeoverRecord> recent = takeovers.subList(Math.max(0, takeovers.size() - MAX_NOTES), takeovers.size());
        map.put("takeoverNotes", TakeoverNotes.of(recent));
        map.put("version", ProgramVersion.get());
        map.put("agents", agents);
        return map;
    }

    private static Map<String, Object> toMap(StatusHistory.DataPoint point) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("at", point.atMillis());
        point.leaseMillis().ifPresent(millis -> map.put("lease", millis));
        map.put("lag", new TreeMap<>(point.lagByNode()));
        return map;
    }
}

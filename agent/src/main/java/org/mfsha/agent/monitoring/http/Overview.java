package org.mfsha.agent.monitoring.http;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.node.status.ProblemGroup;
import org.mfsha.node.status.ProgramVersion;
import org.mfsha.node.status.TakeoverNotes;
import org.mfsha.node.status.TakeoverRecord;

/**
 * Builds the {@code /overview} response, which the status page polls every second. Its format may change with the page,
 * so other programs should use {@code /status}.
 *
 * @param agents the base URL of each agent, as {@code http://ADDRESS:PORT}, by node name
 */
record Overview(Map<String, String> agents) {
    private static final int MAX_TAKEOVERS = 6;

    /** Returns the overview as a map for JSON serialization. */
    Map<String, Object> toMap(Snapshot snapshot) {
        List<TakeoverRecord> recent = snapshot.takeovers().reversed().stream()
                .filter(takeover -> !takeover.leader().isEmpty())
                .limit(MAX_TAKEOVERS)
                .toList()
                .reversed();
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("status", snapshot.status());
        map.put("problemGroups", ProblemGroup.of(snapshot.status().problems()));
        map.put("takeovers", recent);
        map.put("takeoverNotes", TakeoverNotes.of(recent));
        map.put("version", ProgramVersion.get());
        map.put("agents", agents);
        return map;
    }
}

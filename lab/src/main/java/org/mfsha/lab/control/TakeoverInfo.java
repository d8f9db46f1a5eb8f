package org.mfsha.lab.control;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Describes one takeover in an agent's takeover history.
 *
 * @param startedAtEpochMillis wall-clock time at which the new leader started the takeover
 * @param listeningAtEpochMillis wall-clock time at which its mfsmaster started listening; 0 if it never did
 * @param phaseMicros the duration of each phase of the takeover, in order
 * @param lost operations of the previous leader that the new leader does not have
 * @param hasAllAcked whether the new leader reports that it has every changelog entry acknowledged to clients
 * @param hasRecovered whether the recovery has completed, and the agent has recorded that
 * @param refusedRequests the first requests that the proxy failed as possibly resent; empty during the recovery
 */
public record TakeoverInfo(
        long epoch,
        String leader,
        Optional<String> previousLeader,
        String reason,
        long startedAtEpochMillis,
        long listeningAtEpochMillis,
        Map<String, Long> phaseMicros,
        List<String> lost,
        boolean hasAllAcked,
        boolean hasRecovered,
        List<String> refusedRequests) {

    static TakeoverInfo from(Object json) {
        JsonFields fields = JsonFields.of(json);
        Map<String, Long> phases = new LinkedHashMap<>();
        for (JsonFields phase : fields.objects("phases")) {
            phases.merge(phase.text("name").orElse("?"), phase.number("micros"), Long::sum);
        }
        return new TakeoverInfo(
                fields.number("epoch"),
                fields.text("leader").orElse(""),
                fields.text("previousLeader"),
                fields.text("reason").orElse(""),
                fields.instant("startedAt"),
                fields.instant("listeningAt"),
                phases,
                fields.texts("lost"),
                fields.flag("hasAllAcked"),
                fields.object("recovery").flag("completed"),
                fields.object("recovery").object("resends").texts("failed"));
    }
}

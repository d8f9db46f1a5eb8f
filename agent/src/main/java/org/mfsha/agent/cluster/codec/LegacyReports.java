package org.mfsha.agent.cluster.codec;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.cluster.codec.PeerMessage.HealthReport;
import org.mfsha.agent.cluster.status.NodeReport;
import org.mfsha.agent.cluster.status.NodeReport.Serving;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.RecordFile;
import org.mfsha.agent.cluster.status.RecordJson;
import org.mfsha.agent.cluster.status.Scope;
import org.mfsha.agent.cluster.status.TakeoverRecord;

/**
 * Converts between a {@link NodeReport} and the datagrams in which release 0.5.0 exchanges the same facts. That release
 * decides by them too: for example, its switchover waits for the record of the takeover. This class, {@link
 * LegacyCodec} and the {@link PeerMessage.Legacy} messages are needed only while upgrades from 0.5.0 are supported.
 * Stateless.
 */
public final class LegacyReports {
    /** Release 0.5.0 neither sends nor reads further problems. */
    private static final int MAX_PROBLEMS = 3;

    private LegacyReports() {}

    /** Returns the messages that an agent of release 0.5.0 expects with each heartbeat, in their order. */
    public static List<PeerMessage> split(
            String sender, PeerMessage.Heartbeat heartbeat, HealthReport health, NodeReport report) {
        List<Problem> problems = report.problems().stream()
                .filter(problem -> problem.id() != ProblemId.MASTER_TERMINATED)
                .sorted(Comparator.comparing((Problem problem) -> problem.id().scope() != Scope.DEGRADATION)
                        .thenComparing(problem -> problem.id().impact()))
                .limit(MAX_PROBLEMS)
                .map(problem -> reworded(sender, problem, report.silentEndpoints()))
                .toList();
        String termination = report.problems().stream()
                .filter(problem -> problem.id() == ProblemId.MASTER_TERMINATED)
                .map(Problem::text)
                .findFirst()
                .orElse("");
        List<PeerMessage> messages = new ArrayList<>();
        messages.add(new PeerMessage.LegacySettings(report.settingsByKey()));
        messages.add(new PeerMessage.LegacyHealth(health.announcing(0), problems, termination));
        messages.add(new PeerMessage.LegacyHeartbeat(
                heartbeat,
                report.notReady().map(NodeReport.NotReady::message).orElse(""),
                report.takeover().map(LegacyReports::serialize).orElse("")));
        report.serving()
                .ifPresent(
                        serving -> messages.add(new PeerMessage.LegacyRecovery(serving.epoch(), serving.recovery())));
        return messages;
    }

    /** Release 0.5.0 expects a node as the subject, and shows it only for a degradation. */
    private static Problem reworded(String sender, Problem problem, List<String> silentEndpoints) {
        ProblemId id = problem.id();
        if (id == ProblemId.VIRTUAL_IP_UNREACHABLE && !problem.subject().equals(sender)) {
            // That release reads the endpoints out of these words.
            String summary =
                    sender + " gets no reply from " + String.join(" and ", silentEndpoints) + ", so clients may hang";
            return id.problem(problem.subject(), summary, problem.remedy());
        }
        return id.scope() == Scope.SHARED ? id.problem(sender, problem.message(), "") : problem;
    }

    /** Combines the first phases of a takeover until its record fits into a heartbeat. */
    private static String serialize(TakeoverRecord takeover) {
        TakeoverRecord shortened = takeover;
        while (!LegacyCodec.fitsHeartbeat(RecordFile.toLine(shortened))
                && shortened.phases().size() > 1) {
            shortened = shortened.withFirstPhasesCombined();
        }
        return RecordFile.toLine(shortened);
    }

    /**
     * Returns a node's report with the part that a message contains replaced.
     *
     * @throws IllegalArgumentException if the message has an invalid record of a takeover
     */
    public static NodeReport merge(String sender, NodeReport known, PeerMessage.Legacy message) {
        List<Problem> problems = known.problems();
        Optional<NodeReport.NotReady> notReady = known.notReady();
        List<NodeReport.Setting> settings = known.settings();
        Optional<TakeoverRecord> takeover = known.takeover();
        Optional<Serving> serving = known.serving();
        switch (message) {
            case PeerMessage.LegacyHealth health -> problems = problemsOf(sender, health);
            case PeerMessage.LegacySettings(var values) -> settings = NodeReport.Setting.listOf(values);
            case PeerMessage.LegacyRecovery(long epoch, var status) ->
                serving = Optional.of(new Serving(epoch, status, Optional.empty()));
            case PeerMessage.LegacyHeartbeat(var heartbeat, String reason, String json) -> {
                notReady = NodeReport.NotReady.of(heartbeat.status().notReadyId(), reason);
                takeover = json.isEmpty() ? takeover : Optional.of(RecordJson.parse(TakeoverRecord.class, json));
            }
        }
        return new NodeReport(problems, notReady, List.of(), settings, Optional.empty(), takeover, serving);
    }

    private static List<Problem> problemsOf(String sender, PeerMessage.LegacyHealth health) {
        List<Problem> problems = new ArrayList<>(health.problems());
        if (problems.size() >= MAX_PROBLEMS) {
            problems.add(NodeReport.missing(sender, "its release of mfsha passes on only three problems"));
        }
        if (!health.termination().isEmpty()) {
            problems.add(ProblemId.MASTER_TERMINATED.problem(sender, health.termination(), ""));
        }
        return problems;
    }
}

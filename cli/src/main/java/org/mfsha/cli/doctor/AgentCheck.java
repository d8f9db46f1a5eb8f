package org.mfsha.cli.doctor;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.TakeoverRecord;

/**
 * Checks that the local agent responds, and reports a missing leader and the problems listed in the agent's status.
 *
 * @param status the agent's status, or empty if the agent does not respond
 * @param error the error from the status request, or an empty string if the request succeeded
 * @param hasRunBefore whether an agent on this node has ever taken part in an election
 */
public record AgentCheck(Optional<Status> status, String error, boolean hasRunBefore) implements Check {
    private static final Duration COLD_START_REPORT_PERIOD = Duration.ofDays(7);

    @Override
    public String subject() {
        String redundancy = status.flatMap(Status::redundancy)
                .map(answer -> " (" + answer.reason() + ")")
                .orElse("");
        return status.flatMap(Status::leader)
                .map(leader -> "leader " + leader + redundancy)
                .orElse("agent");
    }

    @Override
    public List<Problem> findings() {
        return status.map(AgentCheck::problems).orElseGet(() -> List.of(notResponding()));
    }

    /** Returns whether the subject of a problem is another node, whose host the doctor does not examine. */
    boolean concernsAnotherNode(Problem problem) {
        return status.filter(known -> !known.node().equals(problem.subject())).stream()
                .flatMap(known -> known.nodes().stream())
                .anyMatch(node -> node.name().equals(problem.subject()));
    }

    private Problem notResponding() {
        return hasRunBefore
                ? ProblemId.AGENT_NOT_RESPONDING.local(
                        "the agent on this node does not respond", error, "run `systemctl status mfsha`")
                : ProblemId.AGENT_NOT_STARTED.local(
                        "the agent has not run on this node yet",
                        "the clocks, keys and settings of the other nodes can "
                                + "only be checked while the agents are running",
                        "fix all critical findings, then run `systemctl enable --now mfsha`");
    }

    private static List<Problem> problems(Status status) {
        List<Problem> findings = new ArrayList<>();
        status.noLeaderReason().ifPresent(reason -> {
            boolean beforeFirstLeader = status.epoch() == 0;
            findings.add((beforeFirstLeader ? ProblemId.NO_LEADER_YET : ProblemId.NO_LEADER)
                    .problem(
                            Problem.CLUSTER,
                            beforeFirstLeader ? "the cluster has no leader yet" : "the cluster has no leader",
                            reason,
                            "run `mfsha status`"));
        });
        status.lastTakeover()
                .filter(takeover -> takeover.reason().equals(TakeoverRecord.COLD_START))
                .filter(takeover ->
                        takeover.startedAt().plus(COLD_START_REPORT_PERIOD).isAfter(Instant.now()))
                .ifPresent(takeover -> findings.add(ProblemId.COLD_START.problem(
                        Problem.CLUSTER,
                        "the cluster started after a power failure or crash, at " + takeover.startedAt(),
                        "the last changes may be lost, and so may 30 s of file contents if the chunkservers lost"
                                + " power too",
                        "check the files that were being written")));
        findings.addAll(status.problems());
        return findings;
    }
}

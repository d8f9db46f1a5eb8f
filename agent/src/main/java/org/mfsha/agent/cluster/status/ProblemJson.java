package org.mfsha.agent.cluster.status;

import java.util.Optional;

/**
 * The JSON form of a {@link Problem}. It has derived members too, which scripts and release 0.5.0 read.
 *
 * @param id the kind of problem, which is stable across releases
 * @param severity follows from the ID
 * @param impact follows from the ID too
 * @param subject the node or host that has the problem; {@code cluster} if no single host has it; an empty string for
 *     the host on which the doctor runs
 * @param summary the condition that was found
 * @param detail its consequence or explanation; may have several lines, or be an empty string
 * @param remedy the action that the operator should take
 * @param message the subject, the summary, the detail and the remedy as one text
 * @param node repeats the subject of a degradation
 * @param cause repeats the ID of a degradation
 */
public record ProblemJson(
        Optional<ProblemId> id,
        Optional<Severity> severity,
        Optional<Impact> impact,
        Optional<String> subject,
        Optional<String> summary,
        Optional<String> detail,
        Optional<String> remedy,
        String message,
        Optional<String> node,
        Optional<ProblemId> cause) {
    static ProblemJson of(Problem problem) {
        boolean degradation = problem.id().scope() == Scope.DEGRADATION;
        return new ProblemJson(
                Optional.of(problem.id()),
                Optional.of(problem.severity()),
                Optional.of(problem.id().impact()),
                Optional.of(problem.subject()),
                Optional.of(problem.summary()),
                Optional.of(problem.detail()),
                Optional.of(problem.remedy()),
                problem.message(),
                degradation ? Optional.of(problem.subject()) : Optional.empty(),
                degradation ? Optional.of(problem.id()) : Optional.empty());
    }

    /** An agent of release 0.5.0 sends only a message, which then serves as the summary. */
    Problem toProblem() {
        return new Problem(
                id.or(() -> cause).orElseThrow(() -> new IllegalArgumentException("JSON member id is missing")),
                subject.or(() -> node).orElse(Problem.CLUSTER),
                summary.orElse(message),
                detail.orElse(""),
                remedy.orElse(""));
    }
}

package org.mfsha.node.status;

/**
 * The JSON form of a {@link Problem}. It has derived members too, for scripts.
 *
 * @param id the kind of problem, which is stable across releases
 * @param severity follows from the ID
 * @param impact follows from the ID too
 * @param subject the node or host that has the problem; {@code cluster} if no single host has it; an empty string for
 *     the host on which the doctor runs
 * @param summary the condition that was found
 * @param detail its consequence or explanation; may have several lines, or be an empty string
 * @param remedy the action that the operator should take
 * @param guide the path of the installed page that has the procedure for the remedy
 * @param guideSection the heading of that procedure, or an empty string if it is the whole page
 * @param message the subject, the summary, the detail and the remedy as one text
 */
public record ProblemJson(
        ProblemId id,
        Severity severity,
        Impact impact,
        String subject,
        String summary,
        String detail,
        String remedy,
        String guide,
        String guideSection,
        String message) {
    static ProblemJson of(Problem problem) {
        return new ProblemJson(
                problem.id(),
                problem.severity(),
                problem.id().impact(),
                problem.subject(),
                problem.summary(),
                problem.detail(),
                problem.remedy(),
                problem.id().guide().path(),
                problem.id().guideSection(),
                problem.message());
    }
}

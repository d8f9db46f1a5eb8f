package org.mfsha.agent.admin.doctor;

import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.Severity;
import org.mfsha.moosefs.files.Printable;

/**
 * A problem or note that a doctor check reports to the operator. Immutable.
 *
 * @param severity follows from the ID
 * @param summary the condition that was found
 * @param detail its consequence or explanation; may have several lines, or be empty
 * @param remedy the action that the operator should take, preferably a command; may be empty
 */
public record Finding(ProblemId id, Severity severity, String summary, String detail, String remedy) {
    /**
     * Replaces the given severity with that of the ID. The severity is a component only so that it appears in the JSON
     * output. Also sanitizes the texts, which can quote names that other users have chosen.
     */
    public Finding {
        severity = id.severity();
        summary = Printable.of(summary);
        detail = Printable.lines(detail);
        remedy = Printable.of(remedy);
    }

    Finding(ProblemId id, String summary, String detail, String remedy) {
        this(id, id.severity(), summary, detail, remedy);
    }

    /** Formats the finding as a single message for {@code mfsha status} and the log. */
    public String toMessage() {
        return summary + (detail.isEmpty() ? "" : ": " + detail) + (remedy.isEmpty() ? "" : "; " + remedy);
    }

    /** Returns the finding as {@code mfsha status} lists it. */
    public Problem toProblem() {
        return id.problem(toMessage());
    }

    /** Returns whether this problem of the agent repeats a finding of the doctor. Some IDs cover several causes. */
    boolean repeats(Finding own) {
        return switch (id) {
            case CHECK_FAILED, CONFIG_ERROR, CONFIG_PROBLEM, CONFIG_NOT_APPLIED -> summary.startsWith(own.summary);
            default -> id == own.id;
        };
    }
}

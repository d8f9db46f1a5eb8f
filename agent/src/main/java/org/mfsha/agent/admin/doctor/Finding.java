package org.mfsha.agent.admin.doctor;

import java.util.Optional;
import org.mfsha.agent.cluster.status.ProblemId;

/**
 * A problem or note that a doctor check reports to the operator. Immutable.
 *
 * @param summary the condition that was found
 * @param detail its consequence or explanation; may have several lines, or be empty
 * @param remedy the action that the operator should take, preferably a command; may be empty
 * @param id the ID under which {@code mfsha status} lists the same problem; empty if it does not list it
 */
public record Finding(Severity severity, String summary, String detail, String remedy, Optional<ProblemId> id) {
    /** Creates a finding without an ID. */
    public Finding(Severity severity, String summary, String detail, String remedy) {
        this(severity, summary, detail, remedy, Optional.empty());
    }

    /** Returns this finding with the ID of another report of the same condition, unless it already has an ID. */
    Finding withIdOf(Finding duplicate) {
        return new Finding(severity, summary, detail, remedy, id.or(duplicate::id));
    }

    static Finding critical(String summary, String detail, String remedy) {
        return new Finding(Severity.CRITICAL, summary, detail, remedy);
    }

    static Finding warning(String summary, String detail, String remedy) {
        return new Finding(Severity.WARNING, summary, detail, remedy);
    }

    static Finding note(String summary, String detail, String remedy) {
        return new Finding(Severity.NOTE, summary, detail, remedy);
    }

    /** Formats the finding as a single message for {@code mfsha status} and the log. */
    public String toMessage() {
        return summary + (detail.isEmpty() ? "" : ": " + detail) + (remedy.isEmpty() ? "" : "; " + remedy);
    }
}

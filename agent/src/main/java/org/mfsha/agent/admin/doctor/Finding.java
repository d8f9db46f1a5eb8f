package org.mfsha.agent.admin.doctor;

/**
 * A problem or note that a doctor check reports to the operator. Immutable.
 *
 * @param summary the condition that was found
 * @param detail its consequence or explanation; may have several lines, or be empty
 * @param remedy the action that the operator should take, preferably a command; may be empty
 */
public record Finding(Severity severity, String summary, String detail, String remedy) {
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

package org.mfsha.node.status;

import org.mfsha.moosefs.files.Printable;

/**
 * A condition that needs an operator's attention. The status, the doctor and the reports between nodes all use this
 * type. Create it with {@link ProblemId#problem} or {@link ProblemId#local}. No text may contain a secret, because
 * problems are served over HTTP.
 *
 * @param id the kind of problem, which is stable across releases
 * @param subject the node or host that has the problem, which need not be the one that has detected it; {@code cluster}
 *     if no single host has it; empty for the host on which the doctor runs
 * @param summary the condition that was found, in one line
 * @param detail its consequence or explanation; may have several lines, or be empty
 * @param remedy the action that the operator should take, preferably a command, or the statement that none is needed
 */
public record Problem(ProblemId id, String subject, String summary, String detail, String remedy) {
    /** The subject of a problem of the whole cluster or file system. */
    public static final String CLUSTER = "cluster";

    /** The subject of a problem of the host that detects it. {@link ProblemRegistry} inserts the node's name. */
    public static final String THIS_HOST = "";

    /** Sanitizes the texts, which can quote names that other users have chosen. */
    public Problem {
        subject = Printable.of(subject);
        summary = Printable.of(summary);
        detail = Printable.lines(detail);
        remedy = Printable.of(remedy);
    }

    /** Returns the severity, which follows from the ID. */
    public Severity severity() {
        return id.severity();
    }

    /** Returns a copy in which the given node replaces the subject {@link #THIS_HOST}. */
    public Problem detectedOn(String node) {
        return subject.equals(THIS_HOST) ? new Problem(id, node, summary, detail, remedy) : this;
    }

    /** Returns a copy with another ID. */
    public Problem withId(ProblemId other) {
        return new Problem(other, subject, summary, detail, remedy);
    }

    /** Returns a copy with another remedy. */
    public Problem withRemedy(String other) {
        return new Problem(id, subject, summary, detail, other);
    }

    /** Formats the subject and the summary. The subject is not repeated if the summary starts with it. */
    public String headline() {
        return prefix() + summary;
    }

    /** Formats the summary, the detail and the remedy, for a place that already names the subject. */
    public String text() {
        return summary + (detail.isEmpty() ? "" : ": " + detail) + (remedy.isEmpty() ? "" : "; " + remedy);
    }

    /** Formats the whole problem as one message. */
    public String message() {
        return prefix() + text();
    }

    private String prefix() {
        boolean named = summary.startsWith(subject + " ") || summary.startsWith(subject + ":");
        return named || subject.equals(THIS_HOST) || subject.equals(CLUSTER) ? "" : subject + ": ";
    }
}

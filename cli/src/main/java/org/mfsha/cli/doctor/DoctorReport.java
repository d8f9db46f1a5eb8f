package org.mfsha.cli.doctor;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.node.checks.Check;
import org.mfsha.node.checks.NotChecked;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.ProblemOrder;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Severity;

/**
 * The combined result of all doctor checks: the findings, in their {@link ProblemOrder}, and the checks that passed.
 * Immutable.
 *
 * @param findings the findings, without duplicates
 * @param silenced the findings that the operator has accepted; they are not in {@code findings}
 * @param passed the subjects for which no check had a finding
 * @param notChecked the subjects that could not be examined in the current state, each with the reason
 */
public record DoctorReport(
        List<Problem> findings, List<Problem> silenced, List<String> passed, List<String> notChecked) {
    private static final String MARGIN = " ".repeat(10);
    private static final int WIDTH = 100;

    public DoctorReport {
        findings = List.copyOf(findings);
        silenced = List.copyOf(silenced);
        passed = List.copyOf(passed);
        notChecked = List.copyOf(notChecked);
    }

    /**
     * Evaluates the given checks and combines their findings. The agent runs some of the doctor's checks too. If both
     * report the same problem ID, only the doctor's finding is kept, because it has more detail.
     */
    public static DoctorReport of(List<Check> checks) {
        List<Problem> own = checks.stream()
                .filter(check -> !(check instanceof AgentCheck))
                .flatMap(check -> check.findings().stream())
                .toList();
        List<Problem> findings = new ArrayList<>();
        Set<String> passed = new LinkedHashSet<>();
        Set<String> failed = new HashSet<>();
        List<String> notChecked = new ArrayList<>();
        for (Check check : checks) {
            List<Problem> found = check.findings();
            if (check instanceof NotChecked(String subject, String reason)) {
                notChecked.add(subject + " (" + reason + ")");
            } else {
                (found.isEmpty() ? passed : failed).add(check.subject());
            }
            found.stream()
                    .filter(finding -> !(check instanceof AgentCheck agent
                            && !agent.concernsAnotherNode(finding)
                            && own.stream().anyMatch(each -> repeats(finding, each))))
                    .forEach(findings::add);
        }
        passed.removeAll(failed); // Several checks can have the same subject.
        List<Problem> silenced = findings.stream()
                .filter(finding -> checks.stream()
                        .anyMatch(check -> check instanceof SilenceCheck silence && silence.silences(finding)))
                .toList();
        findings.removeAll(silenced);
        return new DoctorReport(ProblemOrder.causesFirst(findings), silenced, List.copyOf(passed), notChecked);
    }

    /** Returns whether a problem of the agent repeats a finding of the doctor. Some IDs cover several causes. */
    private static boolean repeats(Problem ofAgent, Problem own) {
        return switch (ofAgent.id()) {
            case CHECK_FAILED, CONFIG_ERROR, CONFIG_PROBLEM, CONFIG_NOT_APPLIED ->
                ofAgent.summary().equals(own.summary());
            default -> ofAgent.id() == own.id();
        };
    }

    /** Returns the highest severity among the findings, or empty if there are no findings. */
    public Optional<Severity> worst() {
        return findings.stream().map(Problem::severity).min(Comparator.naturalOrder());
    }

    /** Formats the report for the terminal, with only the number of the checks that have passed. */
    public String text() {
        return text(false);
    }

    /** Formats the report for the terminal. If {@code verbose} is true, each check that has passed gets a line. */
    public String text(boolean verbose) {
        StringBuilder text = new StringBuilder();
        for (Problem finding : findings) {
            text.append(String.format(Locale.ROOT, "%-9s ", finding.severity()));
            appendWrapped(text, title(finding));
            for (String line : finding.detail().lines().toList()) {
                text.append(MARGIN);
                appendWrapped(text, line);
            }
            if (!finding.remedy().isEmpty()) {
                text.append(MARGIN)
                        .append("-> ")
                        .append(finding.remedy())
                        .append('\n'); // not wrapped, so it can be copied
            }
            text.append(MARGIN + "see " + finding.id().guideReference() + "\n\n");
        }
        appendList(text, "Silenced:", silenced.stream().map(DoctorReport::title).toList());
        appendList(text, "Skipped:", notChecked);
        String count = passed.size() + " checks; `mfsha doctor --verbose` lists them";
        appendList(text, "Passed:", verbose || passed.size() < 2 ? passed : List.of(count));
        return text.toString();
    }

    private static String title(Problem finding) {
        return "[" + finding.id().label() + "] " + finding.headline();
    }

    /** Returns a line on how to silence the findings that permit it, or an empty string if there are none. */
    public String silencingHint() {
        List<String> labels = findings.stream()
                .map(Problem::id)
                .filter(SilenceCheck::canSilence)
                .map(ProblemId::label)
                .distinct()
                .toList();
        return labels.isEmpty()
                ? ""
                : "\nTo accept " + String.join(" or ", labels)
                        + ", add it to SILENCED_FINDINGS in mfsha.cfg, and run `mfsha reload`.\n";
    }

    private static void appendList(StringBuilder text, String heading, List<String> items) {
        for (int i = 0; i < items.size(); i++) {
            text.append(i == 0 ? heading + MARGIN.substring(heading.length()) : MARGIN);
            appendWrapped(text, Printable.of(items.get(i)));
        }
    }

    /** Appends a line that starts at the margin, wrapping it at {@link #WIDTH} columns. */
    private static void appendWrapped(StringBuilder text, String line) {
        int column = 0;
        for (String word : line.split(" ", -1)) {
            if (column > 0 && column + word.length() > WIDTH) {
                text.append('\n').append(MARGIN);
                column = 0;
            } else if (column > 0) {
                text.append(' ');
                column++;
            }
            text.append(word);
            column += word.length();
        }
        text.append('\n');
    }

    /** Returns the report as a map for JSON output. */
    public Map<String, Object> toMap() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("worst", worst().map(RecordJson::label).orElse("none"));
        map.put("findings", findings.stream().map(RecordJson::toMap).toList());
        map.put("silenced", silenced.stream().map(RecordJson::toMap).toList());
        map.put("passed", passed);
        map.put("skipped", notChecked);
        return map;
    }
}

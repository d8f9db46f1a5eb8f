package org.mfsha.agent.admin.doctor;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.config.SettingsFile;
import org.mfsha.agent.status.Problem;
import org.mfsha.agent.status.ProblemId;

/**
 * Checks that a candidate's MooseFS configuration files match the leader's, so that mfsmaster behaves the same after a
 * takeover.
 *
 * @param localNode the name of the node on which the check runs
 * @param reference the reference files, normally the leader's
 * @param other the files of the candidate that is compared with the reference
 * @param referenceLeads whether the reference is the leader. Otherwise nothing shows which files are correct
 */
public record DriftCheck(String localNode, NodeFiles reference, NodeFiles other, boolean referenceLeads)
        implements Check {
    private static final int MAX_SHOWN_LINES = 8;

    @Override
    public String subject() {
        return "MooseFS settings of " + other.node() + " match " + reference.node();
    }

    @Override
    public List<Problem> findings() {
        return List.of(SettingsFile.values()).stream()
                .map(this::compare)
                .flatMap(Optional::stream)
                .toList();
    }

    private Optional<Problem> compare(SettingsFile file) {
        List<String> expected = file.significantLines(reference.text(file).orElse(""));
        List<String> actual = file.significantLines(other.text(file).orElse(""));
        if (expected.equals(actual)) {
            return Optional.empty();
        }
        String remedyPrefix = reference.node().equals(localNode) ? "" : "on " + reference.node() + ": ";
        return Optional.of((file == SettingsFile.EXPORTS ? ProblemId.CONFIG_ERROR : ProblemId.CONFIG_NOT_APPLIED)
                .problem(
                        Problem.CLUSTER,
                        file.defaultName() + " differs between " + reference.node() + " and " + other.node(),
                        consequence(file) + "\n" + difference(expected, actual),
                        referenceLeads
                                ? remedyPrefix + "mfsha apply"
                                : "run `mfsha apply` on the candidate that has the correct file"));
    }

    private String consequence(SettingsFile file) {
        String prefix = "after a takeover by " + other.node() + ", ";
        return switch (file) {
            case EXPORTS -> prefix + "different clients would be allowed to mount, or would have different permissions";
            case TOPOLOGY, IP_MAP -> prefix + "clients would use different chunkservers";
            case MASTER -> prefix + "mfsmaster would run with different settings";
        };
    }

    private String difference(List<String> expected, List<String> actual) {
        List<String> lines = new ArrayList<>();
        without(expected, actual)
                .forEach(line -> lines.add("only on " + reference.node() + ":  " + SettingsFile.redacted(line)));
        without(actual, expected)
                .forEach(line -> lines.add("only on " + other.node() + ":  " + SettingsFile.redacted(line)));
        if (lines.isEmpty()) {
            return "the files have the same lines in a different order";
        }
        int more = lines.size() - MAX_SHOWN_LINES;
        return String.join("\n", lines.subList(0, Math.min(lines.size(), MAX_SHOWN_LINES)))
                + (more > 0 ? "\nand " + more + " more lines" : "");
    }

    private static List<String> without(List<String> lines, List<String> others) {
        List<String> remaining = new ArrayList<>(lines);
        others.forEach(remaining::remove);
        return remaining;
    }
}

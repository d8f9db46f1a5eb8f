package org.mfsha.cli.doctor;

import java.util.List;
import java.util.stream.Stream;
import org.mfsha.node.checks.Check;
import org.mfsha.node.config.Key;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Severity;

/**
 * Decides which findings {@code SILENCED_FINDINGS} silences, and reports its other entries. The agent does not validate
 * that key, because a mistake in it must not keep a node from starting.
 *
 * @param labels the entries of the key
 */
record SilenceCheck(List<String> labels) implements Check {
    SilenceCheck {
        labels = List.copyOf(labels);
    }

    /** Parses the value of the key. */
    static SilenceCheck of(String value) {
        return new SilenceCheck(Stream.of(value.split("[,\\s]+", -1))
                .filter(label -> !label.isEmpty())
                .distinct()
                .toList());
    }

    /** Returns whether a site may accept a finding: a note, or a warning about a choice that failover does not need. */
    static boolean canSilence(ProblemId id) {
        return switch (id) {
            case MOUNT_AT_BOOT, SERVICE_BEFORE_MOUNT, SINGLE_COPY -> true;
            case AGENT_NOT_STARTED, METADATA_NOT_SAVED, COLD_START -> false; // These notes end by themselves.
            default -> id.severity() == Severity.NOTE;
        };
    }

    boolean silences(Problem finding) {
        return canSilence(finding.id()) && labels.contains(finding.id().label());
    }

    @Override
    public String subject() {
        return Key.SILENCED_FINDINGS.toString();
    }

    @Override
    public List<Problem> findings() {
        List<String> valid = Stream.of(ProblemId.values())
                .filter(SilenceCheck::canSilence)
                .map(ProblemId::label)
                .sorted()
                .toList();
        return labels.stream()
                .filter(label -> !valid.contains(label))
                .map(label -> ProblemId.CONFIG_PROBLEM.local(
                        subject() + " in mfsha.cfg lists " + label + ", which is unknown or cannot be silenced",
                        "the valid entries are " + String.join(", ", valid),
                        "correct or remove that entry, and run `mfsha reload`"))
                .toList();
    }
}

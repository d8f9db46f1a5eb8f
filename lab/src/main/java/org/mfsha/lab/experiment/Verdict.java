package org.mfsha.lab.experiment;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.lab.experiment.Violation.Rule;

/** Collects the violations of a round, and counts its permitted cases. Not thread-safe. */
final class Verdict {
    private final List<Violation> violations = new ArrayList<>();
    private final Map<Permitted, Long> permitted = new EnumMap<>(Permitted.class);

    /** Records a violation. */
    void reject(Rule rule, String detail) {
        reject(new Violation(rule, detail));
    }

    /** Records a violation. */
    void reject(Violation violation) {
        violations.add(violation);
    }

    /** Records occurrences of a permitted case. */
    void count(Permitted reason, long occurrences) {
        if (occurrences > 0) {
            permitted.merge(reason, occurrences, Long::sum);
        }
    }

    /** Counts the case that permits a finding, or records a violation if there is none. */
    void judge(Optional<Permitted> reason, Rule rule, String detail) {
        reason.ifPresentOrElse(found -> count(found, 1), () -> reject(rule, detail));
    }

    /** Returns the violations. An operation that is both slow and the slowest of its load occurs only once. */
    List<Violation> violations() {
        return violations.stream().distinct().toList();
    }

    /** Returns the number of occurrences of each permitted case that has occurred. */
    Map<Permitted, Long> permitted() {
        return new EnumMap<>(permitted);
    }
}

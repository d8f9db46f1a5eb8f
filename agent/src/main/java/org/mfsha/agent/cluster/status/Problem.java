package org.mfsha.agent.cluster.status;

import java.util.Optional;
import org.mfsha.moosefs.files.Printable;

/**
 * A condition that needs an operator's attention.
 *
 * @param id the kind of problem, which is stable across releases
 * @param severity follows from the ID
 * @param impact follows from the ID too
 * @param message the symptom and the remedy; never contains a secret, because it is served over HTTP
 */
public record Problem(ProblemId id, Optional<Severity> severity, Optional<Impact> impact, String message) {
    /**
     * Replaces the given severity and impact with those of the ID in this release, because another release may have
     * sent different ones. Also sanitizes the message, which can quote names that other users have chosen.
     */
    public Problem {
        severity = Optional.of(id.severity());
        impact = Optional.of(id.impact());
        message = Printable.lines(message);
    }

    /** Creates a problem with the severity of its ID. */
    public Problem(ProblemId id, String message) {
        this(id, Optional.empty(), Optional.empty(), message);
    }
}

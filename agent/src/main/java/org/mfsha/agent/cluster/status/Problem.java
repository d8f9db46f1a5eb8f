package org.mfsha.agent.cluster.status;

import java.util.Optional;
import org.mfsha.moosefs.files.Printable;

/**
 * A condition that needs an operator's attention.
 *
 * @param id the kind of problem, which is stable across releases
 * @param severity follows from the ID; release 0.1.0 omits it
 * @param impact likewise
 * @param message the symptom and the remedy; never contains a secret, because it is served over HTTP
 */
public record Problem(ProblemId id, Optional<Severity> severity, Optional<Impact> impact, String message) {
    /**
     * Takes severity and impact from this release's table, whatever another release has sent. Sanitizes the message,
     * which can quote names that other users have chosen.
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

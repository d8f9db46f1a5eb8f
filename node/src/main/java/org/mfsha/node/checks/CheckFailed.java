package org.mfsha.node.checks;

import java.util.List;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/** Stands in for a check whose facts could not be collected, and reports the error as a warning. */
public record CheckFailed(String subject, String error) implements Check {
    @Override
    public List<Problem> findings() {
        return List.of(ProblemId.CHECK_FAILED.local(
                "could not check " + subject, error, "correct that, and run `mfsha doctor` again as root"));
    }
}

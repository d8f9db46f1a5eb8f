package org.mfsha.agent.admin.doctor;

import java.util.List;
import org.mfsha.agent.cluster.status.ProblemId;

/** Stands in for a check whose facts could not be collected, and reports the error as a warning. */
record CheckFailed(String subject, String error) implements Check {
    @Override
    public List<Finding> findings() {
        return List.of(new Finding(ProblemId.CHECK_FAILED, "could not check " + subject, error, ""));
    }
}

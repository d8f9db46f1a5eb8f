package org.mfsha.agent.admin.doctor;

import java.util.List;

/** Stands in for a check whose facts could not be collected, and reports the error as a warning. */
record CheckFailed(String subject, String error) implements Check {
    @Override
    public List<Finding> findings() {
        return List.of(Finding.warning("could not check " + subject, error, ""));
    }
}

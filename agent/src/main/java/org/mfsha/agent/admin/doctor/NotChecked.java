package org.mfsha.agent.admin.doctor;

import java.util.List;
import org.mfsha.agent.status.Problem;

/**
 * Stands in for a check that has nothing to examine in the current state, for example because no mfsmaster is running
 * yet. The report lists it apart from those that passed. A check that should have run is a {@link CheckFailed}.
 */
record NotChecked(String subject, String reason) implements Check {
    @Override
    public List<Problem> findings() {
        return List.of();
    }
}

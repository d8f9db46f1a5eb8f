package org.mfsha.node.checks;

import java.util.List;
import org.mfsha.node.status.Problem;

/**
 * Stands in for a check that has nothing to examine in the current state, for example because no mfsmaster is running
 * yet. The report lists it apart from those that passed. A check that should have run is a {@link CheckFailed}.
 */
public record NotChecked(String subject, String reason) implements Check {
    @Override
    public List<Problem> findings() {
        return List.of();
    }
}

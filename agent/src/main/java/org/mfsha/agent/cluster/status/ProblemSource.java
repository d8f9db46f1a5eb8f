package org.mfsha.agent.cluster.status;

import java.util.List;

/** A component that detects problems; see {@link ProblemRegistry}. */
@FunctionalInterface
public interface ProblemSource {
    /** Returns the problems that exist now. Any thread may call this, several times per second. */
    List<Problem> problems();
}

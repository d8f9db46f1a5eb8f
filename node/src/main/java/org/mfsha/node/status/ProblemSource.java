package org.mfsha.node.status;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** A component that detects problems; see {@link ProblemRegistry}. */
@FunctionalInterface
public interface ProblemSource {
    /** Returns the problems that exist now. Any thread may call this, several times per second. */
    List<Problem> problems();

    /** Adapts a component that has at most one problem. */
    static ProblemSource of(Supplier<Optional<Problem>> single) {
        return () -> single.get().stream().toList();
    }
}

package org.mfsha.core.search;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Collects a line-by-line description of the transitions, if enabled. Not thread-safe. */
final class SearchTrace {
    private final boolean enabled;
    private final List<String> lines = new ArrayList<>();

    SearchTrace(boolean enabled) {
        this.enabled = enabled;
    }

    boolean isEnabled() {
        return enabled;
    }

    void add(Supplier<String> line) {
        if (enabled) {
            lines.add(line.get());
        }
    }

    /** Resets the trace to the given lines. */
    void restore(List<String> saved) {
        lines.clear();
        lines.addAll(saved);
    }

    /** Returns the collected lines and clears the trace. */
    List<String> drain() {
        List<String> saved = List.copyOf(lines);
        lines.clear();
        return saved;
    }
}

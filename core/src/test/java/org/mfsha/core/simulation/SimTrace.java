package org.mfsha.core.simulation;

import java.util.ArrayDeque;
import java.util.Deque;
import org.mfsha.core.NodeId;

/** Records the last steps of a run as text. Records nothing unless it is enabled. */
final class SimTrace {
    private static final int MAX_STEPS = Integer.getInteger("mfsha.trace", 100);

    private final boolean enabled;
    private final VirtualTime time;
    private final Deque<String> steps = new ArrayDeque<>();

    SimTrace(boolean enabled, VirtualTime time) {
        this.enabled = enabled;
        this.time = time;
    }

    boolean isEnabled() {
        return enabled;
    }

    void log(NodeId node, String message) {
        if (enabled) {
            steps.add("%.3f ms %s %s".formatted(time.now() / 1e6, node, message));
            if (steps.size() > MAX_STEPS) {
                steps.remove();
            }
        }
    }

    @Override
    public String toString() {
        return String.join(System.lineSeparator(), steps);
    }
}

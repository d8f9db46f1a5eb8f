package org.mfsha.agent.cli;

import java.util.Map;
import org.mfsha.agent.cluster.status.AnsiStyle;

/** Decides whether the output is colored. */
final class ColorSupport {
    private ColorSupport() {}

    /** Enables colors if the output is a terminal that supports them and {@code NO_COLOR} is not set (no-color.org). */
    static AnsiStyle detect(boolean terminal, Map<String, String> environment) {
        boolean disabled = !environment.getOrDefault("NO_COLOR", "").isEmpty()
                || environment.getOrDefault("TERM", "dumb").equals("dumb");
        return terminal && !disabled ? AnsiStyle.COLORED : AnsiStyle.PLAIN;
    }
}

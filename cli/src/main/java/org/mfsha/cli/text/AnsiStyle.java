package org.mfsha.cli.text;

import java.util.Map;
import java.util.regex.Pattern;

/** Highlights terminal output with ANSI escape sequences. Color is never the only carrier of information. */
public enum AnsiStyle {
    /** No escape sequences, for files, pipes and users who have disabled colors. */
    PLAIN,
    /** Uses the eight basic ANSI colors, which every color terminal supports. */
    COLORED;

    private static final Pattern ESCAPE_SEQUENCES = Pattern.compile("\u001b\\[[0-9;]*m");
    private static final String GREEN = "32";
    private static final String YELLOW = "33";
    private static final String BOLD_RED = "1;31";
    private static final String BOLD = "1";

    /** Highlights a healthy state in green. */
    String ok(String text) {
        return styled(GREEN, text);
    }

    /** Highlights an unusual state in yellow. */
    String warning(String text) {
        return styled(YELLOW, text);
    }

    /** Highlights a state that requires operator action in bold red. */
    String error(String text) {
        return styled(BOLD_RED, text);
    }

    /** Highlights a heading in bold. */
    String title(String text) {
        return styled(BOLD, text);
    }

    private String styled(String code, String text) {
        return this == PLAIN || text.isEmpty() ? text : "\u001b[" + code + "m" + text + "\u001b[0m";
    }

    /** Returns the display width of the text in columns, ignoring escape sequences. */
    public static int width(String text) {
        return ESCAPE_SEQUENCES.matcher(text).replaceAll("").length();
    }

    /** Enables colors if the output is a terminal that supports them and {@code NO_COLOR} is not set (no-color.org). */
    public static AnsiStyle detect(boolean terminal, Map<String, String> environment) {
        boolean disabled = !environment.getOrDefault("NO_COLOR", "").isEmpty()
                || environment.getOrDefault("TERM", "dumb").equals("dumb");
        return terminal && !disabled ? COLORED : PLAIN;
    }
}

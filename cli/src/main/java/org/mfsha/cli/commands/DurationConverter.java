package org.mfsha.cli.commands;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Parses the duration of a pause, from 1 s to 24 h, such as {@code 90s}, {@code 1h30min} or {@code 1d}. */
final class DurationConverter {
    private static final Duration MAX_DURATION = Duration.ofHours(24);
    private static final Pattern FORMAT =
            Pattern.compile("(?:(\\d{1,4})d)?(?:(\\d{1,4})h)?(?:(\\d{1,5})m(?:in)?)?(?:(\\d{1,6})s)?");

    private DurationConverter() {}

    /**
     * Parses a duration between 1 second and 24 hours.
     *
     * @throws IllegalArgumentException if the text is malformed or out of range; the message describes the valid values
     */
    static Duration parse(String text) {
        Matcher matcher = FORMAT.matcher(text.replace(" ", ""));
        if (!matcher.matches()) {
            throw new IllegalArgumentException("invalid duration; use for example 90s, 45min, 2h or 1h30min");
        }
        Duration duration = Duration.ofDays(part(matcher, 1))
                .plusHours(part(matcher, 2))
                .plusMinutes(part(matcher, 3))
                .plusSeconds(part(matcher, 4));
        if (duration.isZero() || duration.compareTo(MAX_DURATION) > 0) {
            throw new IllegalArgumentException("the duration of a pause must be between 1s and 24h");
        }
        return duration;
    }

    /** Parses the value of an option, and reports an invalid value as a picocli usage error. */
    static Duration parseOption(CommandLine command, String option, String text) {
        try {
            return parse(text);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command, option + " " + text + ": " + e.getMessage(), e);
        }
    }

    private static long part(Matcher matcher, int group) {
        String digits = matcher.group(group);
        return digits == null ? 0 : Long.parseLong(digits);
    }
}

package org.mfsha.moosefs.files;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * One change as a changelog file has it: {@code VERSION: TEXT} (changelog.c, changelog_mr). That is all that is needed to
 * keep it, to pass it on and to have mfsmaster replay it; what it means is for {@link ChangelogLine}.
 *
 * @param version the metadata version that the change applies to, 1 or more
 * @param text everything after {@code ": "}, without the line end
 */
public record LogLine(long version, String text) {
    /** A longer text cannot come from mfsmaster (changelog.c, MAXLOGLINESIZE). */
    public static final int MAX_TEXT_CHARS = 200_000;

    /** mfsmaster ignores what follows the parenthesis (restore.c, do_idle, 3.0.117 to 4.59.2). */
    private static final String MASK = "IDLE()#";

    private static final String SNAPSHOT = "SNAPSHOT(";

    /** The caller's groups in a SNAPSHOT entry. A name cannot match, because its commas and parentheses are escaped. */
    private static final Pattern GROUPS = Pattern.compile("(?<=,\\[)[0-9,]+(?=],[0-9]+\\))");

    private static final long MAX_SECONDS = 0xffff_ffffL;
    private static final int MAX_SECONDS_DIGITS = 10;

    /** Checks that the line fits on one line of a changelog. */
    public LogLine {
        if (version < 1) {
            throw new IllegalArgumentException("not a version: " + version);
        }
        if (text.isEmpty() || text.length() > MAX_TEXT_CHARS) {
            throw new IllegalArgumentException("change " + version + " has " + text.length() + " characters");
        }
        if (text.indexOf('\n') >= 0 || text.indexOf('\r') >= 0 || text.indexOf('\0') >= 0) {
            throw new IllegalArgumentException("change " + version + " has a control character");
        }
    }

    /**
     * Splits a line without its line end. The results of {@link #maskedBytes} and {@link #replayBytes} yield the original entry.
     *
     * @throws MetadataException saying what is wrong
     */
    public static LogLine split(String line) throws MetadataException {
        int colon = line.indexOf(':');
        if (colon < 1 || colon > 19) {
            throw new MetadataException("no version at the start of the line");
        }
        long version = 0;
        for (int i = 0; i < colon; i++) {
            char c = line.charAt(i);
            if (c < '0' || c > '9') {
                throw new MetadataException("no digit at column " + (i + 1) + " of the version");
            }
            version = version * 10 + (c - '0');
        }
        if (version < 1) {
            throw new MetadataException("version out of range");
        }
        if (colon + 1 >= line.length() || line.charAt(colon + 1) != ' ') {
            throw new MetadataException("no space after version " + version);
        }
        try {
            return new LogLine(version, unmasked(line.substring(colon + 2)));
        } catch (IllegalArgumentException e) {
            throw new MetadataException(e.getMessage());
        }
    }

    private static String unmasked(String text) {
        int start = text.indexOf('|') + 1;
        return text.startsWith(MASK, start)
                ? text.substring(0, start) + text.substring(start + MASK.length())
                : replaceInGroups(text, "\\b0(?=[1-9])", "");
    }

    private static String replaceInGroups(String text, String regex, String replacement) {
        return text.startsWith(SNAPSHOT, text.indexOf('|') + 1)
                ? GROUPS.matcher(text).replaceFirst(groups -> groups.group().replaceAll(regex, replacement))
                : text;
    }

    /**
     * Splits a line that mfsmaster wrote. When the disk is full it writes the beginning of a change, or nothing of it, and goes on
     * behind that with a later change once there is room: it never looks whether it could write (changelog.c, changelog_mr). So the
     * last change on a line is the whole one, and those before it are lost to this file.
     *
     * @param after the version before, 0 when that is not known: what is left of a torn change may end in digits, right before
     *     the next version
     * @throws MetadataException saying what is wrong
     */
    static LogLine splitLast(String line, long after) throws MetadataException {
        int start = lastStart(line);
        int colon = line.indexOf(':', start);
        String before = Long.toString(after);
        int tail = colon - before.length();
        if (after > 0 && tail > start) { // With all these digits more would be missing than was ever there.
            start = line.substring(tail, colon).compareTo(before) > 0 ? tail : tail - 1;
        }
        return split(line.substring(start));
    }

    /** Where the last change on a line begins: digits, colon, blank, the time, a bar, a name and a parenthesis. */
    private static int lastStart(String line) {
        for (int bar = line.lastIndexOf('|'); bar > 0; bar = line.lastIndexOf('|', bar - 1)) {
            int time = digitsBefore(line, bar);
            int start = time < bar && line.startsWith(": ", time - 2) ? digitsBefore(line, time - 2) : time;
            if (start < time - 2 && nameEnd(line, bar + 1) > bar + 1) {
                return start;
            }
        }
        return 0;
    }

    private static int digitsBefore(String line, int end) {
        int start = end;
        while (start > 0 && line.charAt(start - 1) >= '0' && line.charAt(start - 1) <= '9') {
            start--;
        }
        return start;
    }

    /** When the master made the change, seconds since 1970; empty when the text does not begin with a time. */
    public OptionalLong seconds() {
        int bar = text.indexOf('|');
        if (bar < 1 || bar > MAX_SECONDS_DIGITS) {
            return OptionalLong.empty();
        }
        long seconds = 0;
        for (int i = 0; i < bar; i++) {
            char c = text.charAt(i);
            if (c < '0' || c > '9') {
                return OptionalLong.empty();
            }
            seconds = seconds * 10 + (c - '0');
        }
        return seconds <= MAX_SECONDS ? OptionalLong.of(seconds) : OptionalLong.empty();
    }

    /** What kind of change it is, e.g. CREATE; empty when the text has no such name before a parenthesis. */
    public Optional<String> operation() {
        int start = text.indexOf('|') + 1;
        int end = nameEnd(text, start);
        return start > 0 && end > start ? Optional.of(text.substring(start, end)) : Optional.empty();
    }

    /** Where the name ends that begins at an index; that index when there is none before a parenthesis. */
    private static int nameEnd(String text, int start) {
        int end = start;
        while (end < text.length() && isOfName(text.charAt(end))) {
            end++;
        }
        return end < text.length() && text.charAt(end) == '(' ? end : start;
    }

    private static boolean isOfName(char c) {
        return (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    }

    /** The line as it stands in a file, with its line end. */
    public byte[] bytes() {
        return (version + ": " + text + "\n").getBytes(StandardCharsets.ISO_8859_1);
    }

    /**
     * The line for a file that mfsmaster replays. The group ids of a SNAPSHOT entry get a leading zero, because 3.0.117 drops their
     * first digit (restore.c, GETARRAYU32); 4.57.5 and later read both forms.
     */
    public byte[] replayBytes() {
        return (version + ": " + padded() + "\n").getBytes(StandardCharsets.ISO_8859_1);
    }

    private String padded() {
        return replaceInGroups(text, "\\b(?=[1-9])", "0");
    }

    /** Whether {@link #replayBytes} differs from {@link #bytes}. */
    public boolean needsRewriteForReplay() {
        return !padded().equals(text);
    }

    /** The line in a form that mfsmaster replays as a no-op, and that {@link #split} turns back into this entry. */
    public byte[] maskedBytes() {
        int start = text.indexOf('|') + 1;
        return (version + ": " + text.substring(0, start) + MASK + text.substring(start) + "\n")
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    /** The entry that mfsmaster replays in place of this one if it is masked. */
    public LogLine asNoOp() {
        return new LogLine(version, text.substring(0, text.indexOf('|') + 1) + "IDLE()");
    }
}

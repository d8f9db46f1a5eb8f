package org.mfsha.moosefs.files;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An unparsed changelog entry, stored in a file as {@code VERSION: TEXT} (changelog.c, changelog_mr). This form is
 * sufficient to store, forward and replay the entry. Use {@link ParsedEntry} to interpret it. Immutable.
 */
public final class ChangelogEntry {
    /** The maximum length of an entry that mfsmaster can produce (changelog.c, MAXLOGLINESIZE). */
    public static final int MAX_TEXT_CHARS = 200_000;

    /**
     * The prefix that turns an entry into a no-op: mfsmaster ignores everything after the parenthesis (restore.c,
     * do_idle, 3.0.117 to 4.59.2).
     */
    private static final String MASK = ChangelogOperation.IDLE.format() + "#";

    /**
     * The longest line, without its terminator, that MooseFS 3 reads at once. It takes the rest of a longer line for
     * garbage, and ignores all later entries (merger.c, merger_nextentry, 3.0.117).
     */
    private static final int MAX_REPLAYED_LINE_CHARS = 199_998;

    private static final String SNAPSHOT_PREFIX = ChangelogOperation.SNAPSHOT + "(";

    /** The caller's groups in a SNAPSHOT entry. A name cannot match, because its commas and parentheses are escaped. */
    private static final Pattern GROUPS = Pattern.compile("(?<=,\\[)[0-9,]+(?=],[0-9]+\\))");

    private static final long MAX_SECONDS = 0xffff_ffffL;
    private static final int MAX_SECONDS_DIGITS = 10;

    private final long version;
    private final String text;
    private final Optional<ChangelogOperation> operation;

    /**
     * Creates an entry from its version and its unparsed text.
     *
     * @param version the metadata version to which the entry applies; at least 1
     * @param text everything after {@code ": "}, without the line terminator
     * @throws IllegalArgumentException if the version is invalid, or the text does not fit on one changelog line
     */
    public ChangelogEntry(long version, String text) {
        if (version < 1) {
            throw new IllegalArgumentException("invalid metadata version: " + version);
        }
        if (text.isEmpty() || text.length() > MAX_TEXT_CHARS) {
            throw new IllegalArgumentException(
                    "changelog entry " + version + " has an invalid length of " + text.length() + " characters");
        }
        if (text.indexOf('\n') >= 0 || text.indexOf('\r') >= 0 || text.indexOf('\0') >= 0) {
            throw new IllegalArgumentException(
                    "changelog entry " + version + " contains a line break or a NUL character");
        }
        this.version = version;
        this.text = text;
        int start = text.indexOf('|') + 1;
        int end = nameEnd(text, start);
        this.operation = start > 0 && end > start ? ChangelogOperation.named(text, start, end) : Optional.empty();
    }

    public long version() {
        return version;
    }

    public String text() {
        return text;
    }

    /** Returns the operation, or empty if mfsha does not recognize it. */
    public Optional<ChangelogOperation> operation() {
        return operation;
    }

    /**
     * Splits a line, given without its terminator, into version and text. For a line produced by {@link #maskedBytes}
     * or {@link #replayBytes}, returns the original entry.
     *
     * @throws MetadataException if the line is malformed
     */
    public static ChangelogEntry split(String line) throws MetadataException {
        int colon = line.indexOf(':');
        if (colon < 1 || colon > 19) {
            throw new MetadataException("line does not start with a version");
        }
        long version = 0;
        for (int i = 0; i < colon; i++) {
            char c = line.charAt(i);
            if (c < '0' || c > '9') {
                throw new MetadataException("invalid character at column " + (i + 1) + " of the version");
            }
            version = version * 10 + (c - '0');
        }
        if (version < 1) {
            throw new MetadataException("version is out of range");
        }
        if (colon + 1 >= line.length() || line.charAt(colon + 1) != ' ') {
            throw new MetadataException("missing space after version " + version);
        }
        try {
            return new ChangelogEntry(version, unmasked(line.substring(colon + 2)));
        } catch (IllegalArgumentException e) {
            throw new MetadataException(String.valueOf(e.getMessage()));
        }
    }

    private static String unmasked(String text) {
        int start = text.indexOf('|') + 1;
        return text.startsWith(MASK, start)
                ? text.substring(0, start) + text.substring(start + MASK.length())
                : replaceInGroups(text, "\\b0(?=[1-9])", "");
    }

    private static String replaceInGroups(String text, String regex, String replacement) {
        return text.startsWith(SNAPSHOT_PREFIX, text.indexOf('|') + 1)
                ? GROUPS.matcher(text).replaceFirst(groups -> groups.group().replaceAll(regex, replacement))
                : text;
    }

    /**
     * Splits a line written by mfsmaster, which may start with fragments of earlier entries.
     *
     * <p>mfsmaster does not check for write errors (changelog.c, changelog_mr). On a full disk it writes an entry
     * partially or not at all, and once space is available it appends a later entry directly after the fragment. Only
     * the last entry on a line is therefore complete; the earlier ones are missing from this file.
     *
     * @param previousVersion the version of the previous entry, or 0 if unknown. Needed because a fragment may end in
     *     digits that directly precede the next version
     * @throws MetadataException if the line is malformed
     */
    static ChangelogEntry splitLast(String line, long previousVersion) throws MetadataException {
        int start = lastEntryStart(line);
        int colon = line.indexOf(':', start);
        String previousDigits = Long.toString(previousVersion);
        int tail = colon - previousDigits.length();
        if (previousVersion > 0
                && tail > start) { // Using all of these digits would imply a gap larger than the entire history.
            start = line.substring(tail, colon).compareTo(previousDigits) > 0 ? tail : tail - 1;
        }
        return split(line.substring(start));
    }

    /**
     * Returns the index at which the last entry on a line starts, recognized by the pattern {@code VERSION:
     * SECONDS|NAME(}.
     */
    private static int lastEntryStart(String line) {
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

    /** Returns the entry's timestamp in seconds since 1970, or empty if the text does not start with one. */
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

    /**
     * Returns the name of the entry's operation, even if mfsha does not recognize it. Returns empty if the text has no
     * name before a parenthesis.
     */
    public Optional<String> operationName() {
        int start = text.indexOf('|') + 1;
        int end = nameEnd(text, start);
        return start > 0 && end > start ? Optional.of(text.substring(start, end)) : Optional.empty();
    }

    /** Returns the operation and the time for a message. It omits the arguments, which can contain file names. */
    public String summary() {
        return operationName().orElse("unknown operation") + " at time "
                + seconds().orElse(0);
    }

    /**
     * Returns the end of the operation name at {@code start}, or {@code start} if there is no name followed by a
     * parenthesis.
     */
    private static int nameEnd(String text, int start) {
        int end = start;
        while (end < text.length() && isNameChar(text.charAt(end))) {
            end++;
        }
        return end < text.length() && text.charAt(end) == '(' ? end : start;
    }

    private static boolean isNameChar(char c) {
        return (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    }

    /** Returns the entry as a changelog line, including the terminator. */
    public byte[] bytes() {
        return (version + ": " + text + "\n").getBytes(StandardCharsets.ISO_8859_1);
    }

    /**
     * Returns the line to write to a file that mfsmaster replays. The group ids of a SNAPSHOT entry get a leading zero,
     * because 3.0.117 drops their first digit (restore.c, GETARRAYU32); 4.57.5 and later read both forms.
     */
    public byte[] replayBytes() {
        return (version + ": " + padded() + "\n").getBytes(StandardCharsets.ISO_8859_1);
    }

    private String padded() {
        return replaceInGroups(text, "\\b(?=[1-9])", "0");
    }

    /** Returns whether {@link #replayBytes} differs from {@link #bytes}. */
    public boolean needsRewriteForReplay() {
        return !padded().equals(text);
    }

    /**
     * Returns a line that mfsmaster replays as a no-op, and that {@link #split} converts back into this entry. An entry
     * of almost {@link #MAX_TEXT_CHARS} loses its last characters.
     */
    public byte[] maskedBytes() {
        int start = text.indexOf('|') + 1;
        String line = version + ": " + text.substring(0, start) + MASK + text.substring(start);
        return (line.substring(0, Math.min(line.length(), MAX_REPLAYED_LINE_CHARS)) + "\n")
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Returns the no-op entry that mfsmaster effectively replays if this entry is masked. */
    public ChangelogEntry asNoOp() {
        return new ChangelogEntry(version, text.substring(0, text.indexOf('|') + 1) + ChangelogOperation.IDLE.format());
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ChangelogEntry entry && version == entry.version && text.equals(entry.text);
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(version) + text.hashCode();
    }

    @Override
    public String toString() {
        return version + ": " + text;
    }
}

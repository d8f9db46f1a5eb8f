package org.mfsha.moosefs.files;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A changelog entry parsed into its fields: {@code SECONDS|OPERATION(ARGUMENT,...)[:RESULT]} (restore.c, restore_line).
 *
 * <p>Parsing is needed only to interpret an entry. A {@link ChangelogEntry} can be stored and forwarded unparsed, and
 * must be even if it cannot be parsed.
 *
 * <p>Every entry is parsed while a replica loads, and few of its arguments are read. Parsing therefore only locates
 * them. Immutable.
 */
public final class ParsedEntry {
    /** The position, in the result of a SNAPSHOT, of the number of objects that existed already (fs_univ_snapshot). */
    public static final int SNAPSHOT_EXISTING_INDEX = 3;

    private static final int USUAL_MAX_ARGUMENTS = 9;

    /** The number of decimal digits that can be parsed into a long without a check for overflow. */
    private static final int SAFE_DIGITS = 18;

    private final ChangelogEntry entry;
    private final long timestampSeconds;
    private final ChangelogOperation operation;

    /** The positions in the text of the opening parenthesis, and of the character that ends each argument. */
    private final int[] delimiters;

    private final int resultStart;

    private ParsedEntry(ChangelogEntry entry, long timestampSeconds, ChangelogOperation operation)
            throws MetadataException {
        this.entry = entry;
        this.timestampSeconds = timestampSeconds;
        this.operation = operation;
        this.delimiters = delimiters(entry);
        this.resultStart = resultStart(entry, delimiters);
    }

    /**
     * Parses an entry strictly.
     *
     * @throws MetadataException if the entry is malformed, or its operation is not recognized
     */
    public static ParsedEntry parse(ChangelogEntry entry) throws MetadataException {
        OptionalLong seconds = entry.seconds();
        if (seconds.isEmpty()) {
            throw parseError(entry, "has no valid timestamp");
        }
        if (entry.operation().isEmpty()) {
            throw parseError(entry, "has no recognized operation followed by an argument list");
        }
        return new ParsedEntry(entry, seconds.getAsLong(), entry.operation().get());
    }

    /** Returns whether an entry has the usual syntax, even if its operation is not recognized. */
    public static boolean isWellFormed(ChangelogEntry entry) {
        try {
            resultStart(entry, delimiters(entry));
            return entry.seconds().isPresent() && entry.operationName().isPresent();
        } catch (MetadataException _) {
            return false;
        }
    }

    /** Returns the metadata version to which the entry applies. */
    public long version() {
        return entry.version();
    }

    /** Returns the entry as it was before parsing. */
    public ChangelogEntry unparsed() {
        return entry;
    }

    /** Returns the time at which the master logged the entry, in seconds since 1970 (32 bits). */
    public long timestampSeconds() {
        return timestampSeconds;
    }

    public ChangelogOperation operation() {
        return operation;
    }

    /**
     * Returns the arguments with their escapes intact (in names, commas and parentheses are escaped, brackets are not).
     * Text in parentheses, and SNAPSHOT's group list in square brackets, is part of a single argument.
     */
    public List<String> arguments() {
        return new AbstractList<>() {
            @Override
            public String get(int index) {
                return entry.text().substring(delimiters[index] + 1, delimiters[index + 1]);
            }

            @Override
            public int size() {
                return delimiters.length - 1;
            }
        };
    }

    /** Returns the text after the colon, such as the new inode number. */
    public Optional<String> result() {
        return hasResult() ? Optional.of(entry.text().substring(resultStart)) : Optional.empty();
    }

    private boolean hasResult() {
        return resultStart < entry.text().length();
    }

    /** Returns the argument at an index as an unsigned number. */
    public long number(int index) throws MetadataException {
        if (index + 1 >= delimiters.length) {
            throw parseError(entry, "(" + operation + ") has only " + (delimiters.length - 1) + " arguments");
        }
        return parseUnsigned(delimiters[index] + 1, delimiters[index + 1]);
    }

    /** Returns the result as an unsigned number. */
    public long numericResult() throws MetadataException {
        if (!hasResult()) {
            throw parseError(entry, "(" + operation + ") has no result");
        }
        return parseUnsigned(resultStart, entry.text().length());
    }

    /** Returns a comma-separated result as unsigned numbers, or an empty list if the entry has no result. */
    public List<Long> numericResults() throws MetadataException {
        List<Long> numbers = new ArrayList<>();
        String text = entry.text();
        for (int start = resultStart; hasResult() && start <= text.length(); ) {
            int comma = text.indexOf(',', start);
            int end = comma < 0 ? text.length() : comma;
            numbers.add(parseUnsigned(start, end));
            start = end + 1;
        }
        return numbers;
    }

    private static int[] delimiters(ChangelogEntry entry) throws MetadataException {
        boolean hasGroups = entry.operation().orElse(null) == ChangelogOperation.SNAPSHOT;
        String text = entry.text();
        int[] found = new int[USUAL_MAX_ARGUMENTS + 1];
        found[0] = text.indexOf('(');
        int count = 1;
        int depth = 0;
        for (int at = found[0] + 1; at < text.length(); at++) {
            char c = text.charAt(at);
            if (c == '[' && hasGroups && count > 3 && at == found[count - 1] + 1) {
                at = Math.max(at, text.indexOf(']', at));
            } else if (c == '(') {
                depth++;
            } else if (c == ')' && depth > 0) {
                depth--;
            } else if (depth == 0 && (c == ',' || c == ')')) {
                if (count == found.length) {
                    found = Arrays.copyOf(found, 2 * count);
                }
                if (c == ',' || at > found[0] + 1) {
                    found[count++] = at;
                }
                if (c == ')') {
                    return Arrays.copyOf(found, count);
                }
            }
        }
        throw parseError(entry, "has no closing parenthesis after its arguments");
    }

    /**
     * Returns the position in the entry's text at which the result after the colon starts, or the length of the text if
     * the entry has no result.
     */
    private static int resultStart(ChangelogEntry entry, int[] delimiters) throws MetadataException {
        String text = entry.text();
        int rest = delimiters.length == 1 ? delimiters[0] + "()".length() : delimiters[delimiters.length - 1] + 1;
        if (rest == text.length()) {
            return rest;
        }
        if (text.charAt(rest) != ':' || rest + 1 == text.length()) {
            throw parseError(entry, "has unexpected text after its arguments");
        }
        return rest + 1;
    }

    private long parseUnsigned(int start, int end) throws MetadataException {
        String text = entry.text();
        long value = 0;
        int at = start;
        for (; at < end; at++) {
            int digit = text.charAt(at) - '0';
            if (digit < 0 || digit > 9 || (at - start >= SAFE_DIGITS && value > (Long.MAX_VALUE - digit) / 10)) {
                break;
            }
            value = value * 10 + digit;
        }
        if (at < end || start == end) {
            throw parseError(entry, "(" + operation + ") has an invalid number at character " + (start + 1));
        }
        return value;
    }

    private static MetadataException parseError(ChangelogEntry entry, String reason) {
        return new MetadataException("changelog entry " + entry.version() + " " + reason);
    }
}

package org.mfsha.moosefs.files;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A changelog entry parsed into its fields: {@code SECONDS|OPERATION(ARGUMENT,...)[:RESULT]} (restore.c, restore_line).
 *
 * <p>Parsing is needed only to interpret an entry. A {@link ChangelogEntry} can be stored and forwarded unparsed, and must be
 * even if it cannot be parsed.
 *
 * @param version the metadata version to which the entry applies
 * @param timestampSeconds the time at which the master logged the entry, in seconds since 1970 (32 bits)
 * @param operation the operation, which declares the effects of the entry
 * @param arguments the arguments with their escapes intact (in names, commas and parentheses are escaped, brackets are
 *     not). Text in parentheses, and SNAPSHOT's group list in square brackets, is part of a single argument
 * @param result the text after the colon, such as the new inode number
 */
public record ParsedEntry(
        long version,
        long timestampSeconds,
        ChangelogOperation operation,
        List<String> arguments,
        Optional<String> result) {
    /** Copies the arguments. */
    public ParsedEntry {
        arguments = List.copyOf(arguments);
    }

    /**
     * Parses an entry strictly.
     *
     * @throws MetadataException if the entry is malformed, or its operation is not recognized
     */
    public static ParsedEntry parse(ChangelogEntry entry) throws MetadataException {
        long seconds = entry.seconds().orElseThrow(() -> parseError(entry, "has no valid timestamp"));
        ChangelogOperation operation = entry.operation()
                .orElseThrow(() -> parseError(entry, "has no recognized operation followed by an argument list"));
        List<String> arguments = new ArrayList<>();
        Optional<String> result = parseFields(entry, arguments);
        return new ParsedEntry(entry.version(), seconds, operation, arguments, result);
    }

    /** Returns whether an entry has the usual syntax, even if its operation is not recognized. */
    public static boolean isWellFormed(ChangelogEntry entry) {
        try {
            parseFields(entry, new ArrayList<>());
            return entry.seconds().isPresent() && entry.operationName().isPresent();
        } catch (MetadataException _) {
            return false;
        }
    }

    /** Adds the arguments to the list, and returns the result. */
    private static Optional<String> parseFields(ChangelogEntry entry, List<String> arguments) throws MetadataException {
        int close = arguments(entry, entry.text().indexOf('(') + 1, arguments);
        return parseResult(entry, entry.text().substring(close + 1));
    }

    /** Returns the argument at an index as an unsigned number. */
    public long number(int index) throws MetadataException {
        if (index >= arguments.size()) {
            throw new MetadataException(
                    "changelog entry " + version + " (" + operation + ") has only " + arguments.size() + " arguments");
        }
        return parseUnsigned("argument " + (index + 1), arguments.get(index));
    }

    /** Returns the result as an unsigned number. */
    public long numericResult() throws MetadataException {
        return parseUnsigned(
                "result",
                result.orElseThrow(() ->
                        new MetadataException("changelog entry " + version + " (" + operation + ") has no result")));
    }

    /** Returns a comma-separated result as unsigned numbers, or an empty list if the entry has no result. */
    public List<Long> numericResults() throws MetadataException {
        List<Long> numbers = new ArrayList<>();
        if (result.isPresent()) {
            for (String value : result.get().split(",", -1)) {
                numbers.add(parseUnsigned("result", value));
            }
        }
        return numbers;
    }

    /**
     * Adds the arguments to the list and returns the index of the closing parenthesis. Uses a plain loop for speed,
     * because it runs for every entry.
     */
    private static int arguments(ChangelogEntry entry, int from, List<String> arguments) throws MetadataException {
        boolean hasGroups = entry.operation().orElse(null) == ChangelogOperation.SNAPSHOT;
        String text = entry.text();
        int start = from;
        int depth = 0;
        for (int at = from; at < text.length(); at++) {
            char c = text.charAt(at);
            if (c == '[' && at == start && hasGroups && arguments.size() >= 3) {
                at = Math.max(at, text.indexOf(']', at));
            } else if (c == '(') {
                depth++;
            } else if (c == ')' && depth > 0) {
                depth--;
            } else if (depth == 0 && (c == ',' || c == ')')) {
                if (c == ',' || at > from) {
                    arguments.add(text.substring(start, at));
                }
                if (c == ')') {
                    return at;
                }
                start = at + 1;
            }
        }
        throw parseError(entry, "has no closing parenthesis after its arguments");
    }

    private static Optional<String> parseResult(ChangelogEntry entry, String rest) throws MetadataException {
        if (rest.isEmpty()) {
            return Optional.empty();
        }
        if (rest.charAt(0) != ':' || rest.length() == 1) {
            throw parseError(entry, "has unexpected text after its arguments");
        }
        return Optional.of(rest.substring(1));
    }

    private long parseUnsigned(String fieldName, String digits) throws MetadataException {
        try {
            long value = Long.parseLong(digits);
            if (value >= 0 && digits.charAt(0) != '+' && digits.charAt(0) != '-') {
                return value;
            }
        } catch (NumberFormatException _) {
            // Reported below, together with the entry's version and operation.
        }
        throw new MetadataException(fieldName + " of changelog entry " + version + " (" + operation
                + ") is not an unsigned number: " + digits);
    }

    private static MetadataException parseError(ChangelogEntry entry, String reason) {
        return new MetadataException("changelog entry " + entry.version() + " " + reason);
    }
}

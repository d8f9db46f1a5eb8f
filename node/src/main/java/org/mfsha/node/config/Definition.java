package org.mfsha.node.config;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One line {@code KEY = VALUE} of {@code mfsha.cfg}. A key has any letter case. A value can be enclosed in single or
 * double quotes, which have no escapes. A {@code #} outside the quotes starts a comment, unless it is within a word.
 * The hook client ({@code native/hook-client/config.c}) follows the same rules. Immutable.
 *
 * @param head the text before the value
 * @param name the key, in upper case
 * @param value the value, without its quotes
 * @param comment the comment behind the value, with the blanks before it; empty if there is none
 */
record Definition(String head, String name, String value, String comment) {
    /** All quantifiers are possessive or anchored, so that the time is linear in the length of a line. */
    private static final Pattern HEAD = Pattern.compile("\\p{javaWhitespace}*+([!\"$-<>-~][!-<>-~]*+)[ \t]*+=[ \t]*+");

    private static final Pattern QUOTED = Pattern.compile("(\"[^\"]*+\"|'[^']*+')([ \t]*+#.*)?", Pattern.DOTALL);
    private static final Pattern COMMENT = Pattern.compile("(?<![^ \t])#");
    private static final Pattern AMBIGUOUS = Pattern.compile("^[\"']|#[ \t]");

    /** Parses a line without its terminator. Returns empty for a comment, a blank line or an invalid line. */
    static Optional<Definition> parse(String line) {
        Matcher head = HEAD.matcher(line);
        if (!head.lookingAt()) {
            return Optional.empty();
        }
        String name = head.group(1).toUpperCase(Locale.ROOT);
        String rest = line.substring(head.end()).strip();
        Matcher quoted = QUOTED.matcher(rest);
        if (quoted.matches()) {
            int end = quoted.end(1);
            return Optional.of(new Definition(head.group(), name, rest.substring(1, end - 1), rest.substring(end)));
        }
        Matcher comment = COMMENT.matcher(rest);
        String value = comment.find() ? rest.substring(0, comment.start()).strip() : rest;
        return Optional.of(new Definition(head.group(), name, value, rest.substring(value.length())));
    }

    /** Returns a value as a line must have it, that is, in quotes if it would otherwise be read differently. */
    static String quoted(String value) {
        String quote = value.contains("\"") ? "'" : "\"";
        boolean isPlain = parse("KEY=" + value).orElseThrow().value().equals(value) && !isAmbiguousWithoutQuotes(value);
        return isPlain ? value : quote + value + quote;
    }

    /** Returns whether a value starts with a quote, or has a {@code #} at the end of a word, as a comment could. */
    static boolean isAmbiguousWithoutQuotes(String value) {
        return AMBIGUOUS.matcher(value).find();
    }

    /** Returns the line with another value, and with the same key and comment. */
    String with(String changed) {
        return head + quoted(changed) + (comment.startsWith("#") ? " " : "") + comment;
    }
}

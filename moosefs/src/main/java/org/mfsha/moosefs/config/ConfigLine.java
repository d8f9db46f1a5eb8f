package org.mfsha.moosefs.config;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One line of a configuration file of a MooseFS daemon, as that daemon reads it (cfg.c, cfg_reload; 3.0.117 to 4.59.2).
 * A value extends to the first control character, so a {@code #} behind it starts a comment only after a tab.
 *
 * @param text the bytes of the line as ISO 8859-1, without its terminator
 * @param key the first word, even if the rest of the line is invalid; empty if there is none
 * @param value the value that the line assigns to the key, if it assigns one
 * @param defect completes the sentence "line N ..." if the daemon ignores text that is not a comment. Never quotes the
 *     line, which may contain a password
 */
record ConfigLine(String text, String key, Optional<String> value, Optional<String> defect) {
    /** C's {@code char} is signed on x86, where the daemons therefore take a byte above 127 for a control character. */
    static final boolean HAS_SIGNED_CHARS = System.getProperty("os.arch", "").matches("amd64|x86.*|i.86");

    // All quantifiers are possessive, so that the time is linear in the length of a line.
    private static final Pattern KEY = Pattern.compile("[ \t]*+([!-<>-~]*+)[ \t]*+(=[ \t]*+)?");
    private static final Pattern SIGNED_VALUE = Pattern.compile("([ -\\x7f]*+)[ \t]*+");
    private static final Pattern UNSIGNED_VALUE = Pattern.compile("([^\\x00-\\x1f]*+)[ \t]*+");
    private static final Pattern TEXT_AFTER_END = Pattern.compile("[\r\\x00][ \t]*+[^\r\\x00#]");
    private static final String BOM = "\357\273\277";
    private static final Pattern COMMENT = Pattern.compile("(?s)(?:" + BOM + ")?\\s*+(?:#.*)?");

    /** Parses a line as a daemon does on a processor with the given {@link #HAS_SIGNED_CHARS}. */
    static ConfigLine parse(String text, boolean signedChars) {
        Matcher head = KEY.matcher(text);
        String key = head.lookingAt() && !text.startsWith("#") ? head.group(1) : "";
        if (key.isEmpty() || head.group(2) == null) {
            return ignored(text, key, text.startsWith(BOM) ? "starts with a byte order mark" : "is not KEY = VALUE");
        }
        Matcher value = (signedChars ? SIGNED_VALUE : UNSIGNED_VALUE).matcher(text);
        char next = value.find(head.end()) && value.end() < text.length() ? text.charAt(value.end()) : '\0';
        if (next != '\0' && next != '\r' && next != '#') {
            return ignored(
                    text,
                    key,
                    next > Byte.MAX_VALUE
                            ? "has a character that is not ASCII"
                            : "has text after a tab or a control character");
        }
        int end = value.end(1);
        while (end > head.end() && text.charAt(end - 1) == ' ') {
            end--;
        }
        // The daemon stores such a key, but never asks for it.
        boolean hasLowerCase = !key.startsWith("#") && key.chars().anyMatch(Character::isLowerCase);
        Optional<String> defect = hasLowerCase ? Optional.of("has a key that is not in upper case") : hiddenText(text);
        return new ConfigLine(text, key, Optional.of(text.substring(head.end(), end)), defect);
    }

    private static ConfigLine ignored(String text, String key, String defect) {
        boolean isComment = COMMENT.matcher(text).matches();
        return new ConfigLine(
                text, key, Optional.empty(), hiddenText(text).or(() -> Optional.ofNullable(isComment ? null : defect)));
    }

    /** Only a line feed starts a new line, so a file with other line ends, or in UTF-16, has almost no effect. */
    private static Optional<String> hiddenText(String text) {
        return TEXT_AFTER_END.matcher(text).find()
                ? Optional.of("continues after a carriage return or a zero byte")
                : Optional.empty();
    }
}

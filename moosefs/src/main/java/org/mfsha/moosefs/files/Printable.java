package org.mfsha.moosefs.files;

import java.util.HexFormat;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Sanitizes untrusted text for display on an operator's terminal. */
public final class Printable {
    /**
     * Matches control characters, both ASCII and C1; format characters, which are invisible or reverse the direction of
     * the text; Unicode's separators of lines and paragraphs; and the invalid bytes of a {@link FileName}.
     */
    private static final String UNSAFE = "\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}\\p{Cs}";

    private static final Pattern IN_LINE = Pattern.compile("[" + UNSAFE + "]");
    private static final Pattern IN_TEXT = Pattern.compile("[" + UNSAFE + "&&[^\\n\\t]]");

    private Printable() {}

    /** Replaces each character that could control a terminal, or disguise the text, with a question mark. */
    public static String of(String text) {
        return IN_LINE.matcher(text).replaceAll("?");
    }

    /** Like {@link #of}, but keeps line feeds and tabs. Meant for a whole message that may quote untrusted text. */
    public static String lines(String text) {
        return IN_TEXT.matcher(text).replaceAll("?");
    }

    /** Escapes the characters of JSON text that {@link #lines} would replace. The JSON value stays the same. */
    public static String json(String json) {
        return IN_TEXT.matcher(json)
                .replaceAll(match -> match.group()
                        .chars()
                        .mapToObj(
                                unit -> "\\\\u" + HexFormat.of().withUpperCase().toHexDigits((char) unit))
                        .collect(Collectors.joining()));
    }
}

package org.mfsha.cli.text;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Wraps the status for a terminal. Keeps commands in one line, so that they can be copied, and tables too. */
public final class LineWrapper {
    private static final int WIDTH = 100;

    /** Matches the label or the bullet, after which the further lines are aligned. */
    private static final Pattern MARGIN = Pattern.compile("^([A-Z][A-Za-z ]{1,12}: +| *(->? )?)");

    private static final Pattern WORD = Pattern.compile("(?:`[^`]*`|[^ `]+|`)++");

    private LineWrapper() {}

    public static String wrap(String text) {
        return text.lines().map(line -> wrapLine(line) + "\n").collect(Collectors.joining());
    }

    private static String wrapLine(String line) {
        Matcher margin = MARGIN.matcher(line);
        int indent = margin.find() ? margin.end() : 0;
        if (indent == 0 || AnsiStyle.width(line) <= WIDTH) {
            return line;
        }
        var wrapped = new StringBuilder(line.substring(0, indent));
        int column = indent;
        for (Matcher word = WORD.matcher(line.substring(indent)); word.find(); ) {
            int width = AnsiStyle.width(word.group());
            if (column > indent && column + 1 + width > WIDTH) {
                wrapped.append('\n').repeat(' ', indent);
                column = indent;
            } else if (column > indent) {
                wrapped.append(' ');
                column++;
            }
            wrapped.append(word.group());
            column += width;
        }
        return wrapped.toString();
    }
}

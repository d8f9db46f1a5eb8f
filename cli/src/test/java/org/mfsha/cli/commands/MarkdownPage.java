package org.mfsha.cli.commands;

import java.util.Locale;
import java.util.regex.Pattern;
import org.mfsha.cli.manual.Page;

/** Renders a {@link Page} as Markdown, for the reference documentation. */
final class MarkdownPage implements Page {
    private static final Pattern CAPITALS = Pattern.compile("\\b[A-Z]{2,}\\b");

    private final StringBuilder text = new StringBuilder();

    @Override
    public Page section(String title) {
        return heading("##", title);
    }

    @Override
    public Page subsection(String title) {
        return heading("###", title);
    }

    /** Appends a heading. Upper-case words, as used in manual page headings, are converted to sentence case. */
    private Page heading(String prefix, String title) {
        String lowerCased = CAPITALS.matcher(title)
                .replaceAll(word -> word.group().matches("JSON|IP")
                        ? word.group()
                        : word.group().toLowerCase(Locale.ROOT));
        text.append("\n\n")
                .append(prefix)
                .append(' ')
                .append(title.charAt(0))
                .append(lowerCased.substring(1))
                .append('\n');
        return this;
    }

    @Override
    public Page paragraph(String content) {
        text.append('\n').append(escape(content)).append('\n');
        return this;
    }

    @Override
    public Page item(String term, String description) {
        text.append("\n- `").append(term).append("`: ").append(escape(description));
        return this;
    }

    /** Escapes asterisks, except inside code spans. */
    private static String escape(String content) {
        String[] parts = content.split("`", -1);
        for (int i = 0; i < parts.length; i += 2) {
            parts[i] = parts[i].replace("*", "\\*");
        }
        return String.join("`", parts);
    }

    @Override
    public String toString() {
        return text.toString().strip().replaceAll("\n{3,}", "\n\n") + "\n";
    }
}

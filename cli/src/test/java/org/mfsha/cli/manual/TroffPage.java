package org.mfsha.cli.manual;

import java.util.Locale;

/** Renders a manual page with the groff_man(7) macros. */
final class TroffPage implements Page {
    private final StringBuilder text = new StringBuilder();

    /**
     * Starts a page with its title line and NAME section.
     *
     * @param purpose the one-line summary that apropos(1) shows, without a full stop
     */
    TroffPage(String name, int section, ManFooter footer, String purpose) {
        // Turn off justification, because a synopsis may contain words as long as a line.
        text.append(".TH \"%s\" %d \"%s\" \"mfsha %s\"\n.ad l\n"
                .formatted(
                        escape(name.toUpperCase(Locale.ROOT)),
                        section,
                        escape(footer.date()),
                        escape(footer.version())));
        section("NAME");
        text.append(escape(name)).append(" \\- ").append(escape(purpose)).append('\n');
    }

    @Override
    public Page section(String title) {
        text.append(".SH \"").append(escape(title)).append("\"\n");
        return this;
    }

    @Override
    public Page subsection(String title) {
        text.append(".SS \"").append(escape(title)).append("\"\n");
        return this;
    }

    @Override
    public Page paragraph(String content) {
        text.append(".PP\n").append(withCommandsInBold(content)).append('\n');
        return this;
    }

    @Override
    public Page item(String term, String description) {
        text.append(".TP\n\\fB").append(escape(term)).append("\\fR\n");
        text.append(withCommandsInBold(description)).append('\n');
        return this;
    }

    private static String withCommandsInBold(String content) {
        StringBuilder line = new StringBuilder();
        boolean command = false;
        for (String part : content.split("`", -1)) {
            line.append(command ? "\\fB" + escape(part) + "\\fR" : escape(part));
            command = !command;
        }
        return line.toString();
    }

    /**
     * Escapes text so that troff interprets none of it, and so that hyphens and quotes can be copied from the rendered
     * page.
     */
    static String escape(String plain) {
        String safe = plain.replace("\\", "\\e")
                .replace("-", "\\-")
                .replace("'", "\\(aq")
                .replace("\"", "\\(dq")
                .replace("^", "\\(ha")
                .replace("~", "\\(ti");
        return safe.startsWith(".") ? "\\&" + safe : safe;
    }

    @Override
    public String toString() {
        return text.toString();
    }
}

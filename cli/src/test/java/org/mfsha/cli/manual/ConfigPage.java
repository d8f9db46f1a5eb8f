package org.mfsha.cli.manual;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Generates the manual page mfsha.cfg(5) from the commented sample configuration that the package installs. The sample
 * consists of blocks separated by empty lines. A block is a framed heading, a plain paragraph, or the description of a
 * key followed by the key with its default value.
 */
public final class ConfigPage {
    private static final Pattern KEY = Pattern.compile("# ([A-Z_]+ = .*)");
    private static final Pattern HEADING = Pattern.compile("#+\n# *(.*?) *#\n#+");

    private ConfigPage() {}

    /**
     * Returns the page in troff format.
     *
     * @param example the contents of {@code mfsha.cfg.dist}
     */
    public static String render(String example, ManFooter footer) {
        Page page = new TroffPage("mfsha.cfg", 5, footer, "configuration of mfsha(8)");
        describe(example, page);
        return page.section("SEE ALSO").paragraph("mfsha(8), mfsmaster.cfg(5)").toString();
    }

    /** Appends every configuration key and its description to the page. */
    public static void describe(String example, Page page) {
        page.section("CONFIGURATION");
        for (String block : example.strip().split("\n{2,}", -1)) {
            Matcher heading = HEADING.matcher(block);
            List<String> lines = block.lines().toList();
            Matcher key = KEY.matcher(lines.getLast());
            if (heading.matches()) {
                page.subsection(heading.group(1));
            } else if (key.matches()) {
                page.item(key.group(1), joinCommentLines(lines.subList(0, lines.size() - 1)));
            } else {
                page.paragraph(joinCommentLines(lines));
            }
        }
    }

    private static String joinCommentLines(List<String> comment) {
        return comment.stream().map(line -> line.replaceFirst("^# ?", "")).collect(Collectors.joining(" "));
    }
}

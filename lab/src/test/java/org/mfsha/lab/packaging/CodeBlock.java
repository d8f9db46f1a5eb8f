package org.mfsha.lab.packaging;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A fenced code block in a {@link GuideDocument}. The text after the language in the opening fence specifies how tests
 * run the block:
 *
 * <pre>
 * ```sh on m1               run each line on m1; also "on m1 and m2", "on every host", "in the checkout"
 * ```console                run the commands after prompts such as [root@m1 ~]#; the expected output follows
 * ```sh untested: REASON    do not run the block, for the given reason
 * ```                       the block contains no commands
 * </pre>
 *
 * @param line the line number of the opening fence, starting at 1
 * @param chapter the preceding level-2 heading
 * @param infoString the info string of the opening fence
 */
record CodeBlock(int line, String chapter, String infoString, List<String> text) {
    /** The placeholder host name for commands that run in the source checkout. */
    static final String CHECKOUT = "the checkout";

    private static final Pattern UNTESTED = Pattern.compile("(?:sh|console) untested: (.+)");
    private static final Pattern SHELL =
            Pattern.compile("sh (?:on (every host|\\w+(?: and \\w+)*)|in (" + CHECKOUT + "))");
    private static final Pattern PROMPT = Pattern.compile("\\[root@(\\w+) ~\\]# (.+)");
    private static final Pattern COMMENT = Pattern.compile("\\s*(?:#.*)?");

    /** Returns the reason why the block is not tested, or empty if it is not marked as untested. */
    Optional<String> untestedReason() {
        Matcher untested = UNTESTED.matcher(infoString);
        return untested.matches() ? Optional.of(untested.group(1)) : Optional.empty();
    }

    /** Returns whether the block specifies where its commands are run. */
    boolean isRunnable() {
        return infoString.equals("console") || SHELL.matcher(infoString).matches();
    }

    /**
     * Returns the commands in order, or an empty list unless {@link #isRunnable} is true.
     *
     * @param allHosts the hosts that "on every host" refers to
     */
    List<Step> steps(List<String> allHosts) {
        Matcher shell = SHELL.matcher(infoString);
        if (shell.matches()) {
            String where = Optional.ofNullable(shell.group(1)).orElse(CHECKOUT);
            return shellSteps(where.equals("every host") ? allHosts : List.of(where.split(" and ", -1)));
        }
        return infoString.equals("console") ? consoleSteps() : List.of();
    }

    private List<Step> shellSteps(List<String> hosts) {
        List<Step> steps = new ArrayList<>();
        for (int i = 0; i < text.size(); i++) {
            if (!COMMENT.matcher(text.get(i)).matches()) {
                steps.add(new Step(line + 1 + i, hosts, text.get(i), List.of()));
            }
        }
        return steps;
    }

    private List<Step> consoleSteps() {
        List<Step> steps = new ArrayList<>();
        for (int i = 0; i < text.size(); i++) {
            Matcher prompt = PROMPT.matcher(text.get(i));
            if (prompt.matches()) {
                List<String> expectedOutput = text.subList(i + 1, text.size()).stream()
                        .takeWhile(each -> !PROMPT.matcher(each).matches())
                        .toList();
                steps.add(new Step(line + 1 + i, List.of(prompt.group(1)), prompt.group(2), expectedOutput));
            }
        }
        return steps;
    }
}

package org.mfsha.lab.safesetup;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A fenced code block in a {@link GuideDocument}. The opening fence specifies how tests run the block:
 *
 * <pre>
 * ```sh                     run each line on the hosts that the first line names
 * ```sh in the checkout     run each line in the source checkout
 * ```console                run the commands after prompts such as [root@m1 ~]#; the expected output follows
 * ```sh separate            like sh or console, but the block needs a situation of its own, which a separate test of
 * ```console separate       {@link GuideLabTest} prepares
 * ```sh untested: REASON    do not run the block, for the given reason
 * ```                       the block contains no commands
 * </pre>
 *
 * <p>A renderer hides the text in the fence, so the hosts are named in a comment that the reader sees:
 * {@code # On m1:}, {@code # On m1 and m2:}, {@code # On every host:}, or one of the {@link #ROLES}.
 *
 * @param line the line number of the opening fence, starting at 1
 * @param chapter the preceding level-2 heading
 * @param section the preceding heading of any level
 * @param infoString the info string of the opening fence
 */
record CodeBlock(int line, String chapter, String section, String infoString, List<String> text) {
    /** The placeholder host name for commands that run in the source checkout. */
    static final String CHECKOUT = "the checkout";

    private static final String SEPARATE = " separate";
    private static final Pattern UNTESTED = Pattern.compile("(?:sh|console) untested: (.+)");
    private static final Pattern HOSTS = Pattern.compile("# On ([\\w ]+):");

    /** The hosts that have a role in the cluster of {@link GuideLabTest}. A reader's hosts have other names. */
    private static final Map<String, List<String>> ROLES = Map.of(
            "every host that can run the master", List.of("m1", "m2"),
            "the other hosts with mfsha", List.of("m2", "w1"),
            "every client", List.of("w1"),
            "a client", List.of("w1"),
            "the monitoring server", List.of("w1"));

    private static final Pattern PROMPT = Pattern.compile("\\[root@(\\w+) ~\\]# (.+)");
    private static final Pattern COMMENT = Pattern.compile("\\s*(?:#.*)?");

    /** Returns the reason why the block is not tested, or empty if it is not marked as untested. */
    Optional<String> untestedReason() {
        Matcher untested = UNTESTED.matcher(infoString);
        return untested.matches() ? Optional.of(untested.group(1)) : Optional.empty();
    }

    /** Returns whether the block is left out of the sequence of the guide's commands. */
    boolean isSeparate() {
        return infoString.endsWith(SEPARATE);
    }

    /** Returns whether the block specifies where its commands are run. */
    boolean isRunnable() {
        return hasLanguage("console") || shellHosts().isPresent();
    }

    /**
     * Returns the commands in order, or an empty list unless {@link #isRunnable} is true.
     *
     * @param allHosts the hosts that "every host" refers to
     */
    List<Step> steps(List<String> allHosts) {
        if (hasLanguage("console")) {
            return consoleSteps();
        }
        return shellHosts()
                .map(where -> shellSteps(where.equals("every host") ? allHosts : hostsNamed(where)))
                .orElse(List.of());
    }

    private static List<String> hostsNamed(String where) {
        return ROLES.getOrDefault(where, List.of(where.split(" and ", -1)));
    }

    private boolean hasLanguage(String language) {
        return infoString.equals(language) || infoString.equals(language + SEPARATE);
    }

    private Optional<String> shellHosts() {
        if (infoString.equals("sh in " + CHECKOUT)) {
            return Optional.of(CHECKOUT);
        }
        Matcher hosts = HOSTS.matcher(text.isEmpty() ? "" : text.getFirst());
        return hasLanguage("sh") && hosts.matches() ? Optional.of(hosts.group(1)) : Optional.empty();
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

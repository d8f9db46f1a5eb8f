package org.mfsha.lab.safesetup;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A command in a {@link GuideDocument}, with its expected output.
 *
 * @param line the line number in the document, starting at 1
 * @param hosts the hosts on which the command is run
 * @param expectedOutput the output shown in the document; {@code ...} at either end of a line matches any text
 */
record Step(int line, List<String> hosts, String command, List<String> expectedOutput) {
    /** Matches an interactive prompt at the start of the output, optionally followed by the user's input. */
    private static final Pattern PROMPT = Pattern.compile("(\\S.*:)(?: (\\S+))?");

    /** Matches the question that a command asks after it has printed its plan, and the user's input. */
    private static final Pattern CONFIRMATION = Pattern.compile("(Continue\\? .*:|Type \\S+ to confirm:) (\\S+)");

    /**
     * Matches values that differ between runs: times, sizes, MAC addresses, process IDs and fingerprints. Does not
     * match digits in names such as m1.
     */
    private static final Pattern NUMBER =
            Pattern.compile("\\b(?:[0-9a-f]{2}(?::[0-9a-f]{2}){5}|[0-9a-f]{8}|[0-9]+)(?![0-9a-z])|(?<=[0-9]T)[0-9]+");

    private static final Pattern SIZE = Pattern.compile("\\b[0-9.]+ [KMGT]?i?B\\b");
    private static final Pattern WHITESPACE = Pattern.compile("\\s+");

    /** Returns whether the command runs make. A test cannot run it, because it would replace the build under test. */
    boolean isMakeTarget() {
        return command.startsWith("make ");
    }

    /** Returns this step for another host than the guide's example. */
    Step on(String host) {
        return new Step(line, List.of(host), command, expectedOutput);
    }

    /** Returns this step with an expected output in which any text may take the place of the given example. */
    Step withAnyValueFor(String example) {
        List<String> parts = expectedOutput.stream()
                .flatMap(Pattern.compile(example, Pattern.LITERAL)::splitAsStream)
                .toList();
        return new Step(line, hosts, command, parts);
    }

    /** Returns whether the command has the operator type a name, which it accepts only from a terminal. */
    boolean needsTerminal() {
        return expectedOutput.stream().anyMatch(line -> line.startsWith("Type "));
    }

    /** Returns the input for the command's interactive prompts, one line per prompt. */
    String input() {
        return IntStream.range(0, expectedOutput.size())
                .mapToObj(this::prompt)
                .flatMap(Optional::stream)
                .map(prompt -> Optional.ofNullable(prompt.group(2)).orElse("") + "\n")
                .collect(Collectors.joining());
    }

    /** Returns the question and the input in a line of the expected output, if that line is a prompt. */
    private Optional<Matcher> prompt(int index) {
        boolean atStart = expectedOutput.subList(0, index).stream().allMatch(PROMPT.asMatchPredicate());
        return Optional.of((atStart ? PROMPT : CONFIRMATION).matcher(expectedOutput.get(index)))
                .filter(Matcher::matches);
    }

    /**
     * Returns the first expected line that is missing from the actual output or out of order. Numeric values are
     * ignored.
     */
    Optional<String> firstMissingLine(String actualOutput) {
        String rest = normalize(actualOutput);
        for (int i = 0; i < expectedOutput.size(); i++) {
            String shown = prompt(i).map(prompt -> prompt.group(1)).orElse(expectedOutput.get(i));
            String expected = normalize(shown.replaceAll("^\\.\\.\\.|\\.\\.\\.$", ""));
            int index = rest.indexOf(expected);
            if (index < 0) {
                return Optional.of(shown.strip());
            }
            rest = rest.substring(index + expected.length());
        }
        return Optional.empty();
    }

    private static String normalize(String text) {
        return WHITESPACE
                .matcher(NUMBER.matcher(SIZE.matcher(text).replaceAll("0 B"))
                        .replaceAll("0")
                        .replace("0 to replay", "0 entries")
                        .replaceAll("0 (s|min) ago", "0 ms ago"))
                .replaceAll(" ")
                .strip();
    }
}

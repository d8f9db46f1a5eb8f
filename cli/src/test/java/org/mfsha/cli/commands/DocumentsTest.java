package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.node.config.Guide;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.ProblemsPage;

/** Checks that the commands, options and links in the documentation exist. */
final class DocumentsTest {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));
    private static final Path DOCS = Path.of("docs");
    private static final Path GUIDE = DOCS.resolve("guide");

    /**
     * Matches an mfsha command in inline code, at the start of a line, or after a prompt, a pipe, another command or
     * ssh.
     */
    private static final Pattern COMMAND =
            Pattern.compile("(?m)(?:`|^ *|# |\\$ |\\| |&& |root@\\S+ )mfsha ([a-z][^`|&;#()\n]*)");

    private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");

    /** Matches the target of a link to a row of a table. */
    private static final Pattern HTML_ANCHOR = Pattern.compile("<a id=\"([^\"]+)\"></a>");

    /** These are not subcommands: bin/mfsha passes them to a native program that needs no JVM. */
    private static final List<String> FAILOVER_MANAGER_COMMANDS = List.of("promote", "demote", "external-check");

    static List<Path> documents() throws IOException {
        try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
            return Stream.concat(
                            Stream.of(
                                            "README.md",
                                            "ARCHITECTURE.md",
                                            "CONTRIBUTING.md",
                                            "SECURITY.md",
                                            "native/README.md")
                                    .map(Path::of),
                            files.map(ROOT::relativize).sorted())
                    .filter(file -> file.toString().endsWith(".md"))
                    .toList();
        }
    }

    /** Adds the changelog, which may name commands of earlier releases. */
    static Stream<Path> linkedDocuments() throws IOException {
        return Stream.concat(documents().stream(), Stream.of(Path.of("CHANGELOG.md")));
    }

    private static String text(Path document) throws IOException {
        return Files.readString(ROOT.resolve(document));
    }

    private static Stream<MatchResult> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results();
    }

    private static Stream<String> anchors(String page) {
        return Stream.concat(
                matches(HEADING, page).map(heading -> ProblemsPage.anchor(heading.group(1))),
                matches(HTML_ANCHOR, page).map(anchor -> anchor.group(1)));
    }

    /** Returns the output of {@code --help}, or an empty string if the command does not exist. */
    private static String help(List<String> command) {
        List<String> arguments = new ArrayList<>(command);
        arguments.add("--help");
        StringWriter out = new StringWriter();
        int exit = Cli.run(
                _ -> ExitStatus.OK,
                new PrintWriter(out, true),
                new PrintWriter(new StringWriter()),
                arguments.toArray(String[]::new));
        return exit == ExitStatus.OK ? out.toString() : "";
    }

    @ParameterizedTest
    @MethodSource("documents")
    void documentedCommandsAndOptionsExist(Path document) throws Exception {
        List<String> invalid = new ArrayList<>();
        for (MatchResult match : matches(COMMAND, text(document)).toList()) {
            String command = match.group(1).strip();
            List<String> words = Arrays.asList(command.split("[ \\[\\]=,]+", -1));
            if (FAILOVER_MANAGER_COMMANDS.contains(words.getFirst())) {
                continue;
            }
            String help = help(words.subList(0, 1));
            String subcommandHelp = words.size() == 1 || words.get(1).startsWith("-") ? "" : help(words.subList(0, 2));
            boolean known = !help.isEmpty()
                    && words.stream().filter(word -> word.startsWith("-")).allMatch((help + subcommandHelp)::contains);
            if (!known) {
                invalid.add("mfsha " + command);
            }
        }
        assertThat(invalid).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("linkedDocuments")
    void relativeLinksAndAnchorsResolve(Path document) throws Exception {
        List<String> broken = new ArrayList<>();
        for (MatchResult match : matches(LINK, text(document)).toList()) {
            String link = match.group(1);
            if (link.contains("://")) {
                continue;
            }
            String[] parts = link.split("#", 2);
            Path target = parts[0].isEmpty()
                    ? document
                    : document.resolveSibling(parts[0]).normalize();
            boolean exists = Files.exists(ROOT.resolve(target))
                    && (parts.length == 1 || anchors(text(target)).anyMatch(parts[1]::equals));
            if (!exists) {
                broken.add(link);
            }
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void pagesAndSectionsThatMessagesNameExist() throws Exception {
        for (Guide guide : Guide.values()) {
            String page = text(DOCS.resolve(guide.file()));
            if (!guide.section().isEmpty()) {
                assertThat(matches(HEADING, page).map(heading -> heading.group(1)))
                        .contains(guide.section());
            }
        }
    }

    @Test
    void readmeAndMenuOfTheSiteListEveryPage() throws Exception {
        String index = text(Path.of("README.md"));
        String menu = text(Path.of("mkdocs.yml"));

        assertThat(documents())
                .filteredOn(page -> page.startsWith(DOCS))
                .allSatisfy(page -> assertThat(index).contains("](" + page + ")"))
                .allSatisfy(page -> assertThat(menu).contains("- " + page + "\n"));
    }

    @Test
    void readmeHasFewerThanAHundredWordsBeforeItsFirstCommand() throws Exception {
        String readme = text(Path.of("README.md"));

        assertThat(readme.substring(0, readme.indexOf("```")).split("\\s+", -1)).hasSizeLessThan(100);
    }

    /** An administrator must not need the internals. The guide only offers the list of rare cases, for audits. */
    @Test
    void guideLinksToTheInternalsOnlyOnce() throws Exception {
        List<String> links = new ArrayList<>();
        for (Path page : documents()) {
            if (page.startsWith(GUIDE)) {
                matches(LINK, text(page))
                        .map(link -> link.group(1))
                        .filter(link -> link.matches(".*(internals/|decisions|ARCHITECTURE|native/).*"))
                        .forEach(link -> links.add(page.getFileName() + ": " + link));
            }
        }
        assertThat(links).containsExactly("what-can-i-lose.md: ../internals/rare-cases.md");
    }
}

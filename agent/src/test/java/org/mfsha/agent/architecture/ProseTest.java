package org.mfsha.agent.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks the text of all source files and documents against the rules in CONTRIBUTING.md that a program can check. */
final class ProseTest {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));
    private static final Path WORD_LIST = ROOT.resolve("agent/src/test/resources/vague-words.txt");

    /** Directories whose content is generated. */
    private static final Set<Path> SKIPPED =
            Set.of(ROOT.resolve(".git"), ROOT.resolve("build"), ROOT.resolve("docs/benchmarks"));

    private static final Pattern SOURCE_FILE = Pattern.compile(".*\\.(java|c|h|html|css|js|py|sh)|(bin|scripts)/.*");
    private static final Pattern OTHER_TEXT_FILE = Pattern.compile(".*\\.md|packaging/.*|(.*/)?Makefile");
    private static final Pattern WORD_BOUNDARY_IN_IDENTIFIER = Pattern.compile("(?<=[a-z])(?=[A-Z])|_");

    @Test
    void textContainsNoVagueWords() throws IOException {
        Pattern vague = vagueWords();
        List<String> hits = new ArrayList<>();
        List<Path> files = files(SOURCE_FILE, OTHER_TEXT_FILE);
        assertThat(files).contains(Path.of("scripts/test"));
        for (Path file : files) {
            List<String> lines = Files.readAllLines(ROOT.resolve(file));
            for (int i = 0; i < lines.size(); i++) {
                if (vague.matcher(splitIdentifiers(lines.get(i))).find()) {
                    hits.add("%n%s:%d: %s".formatted(file, i + 1, lines.get(i).strip()));
                }
            }
        }
        assertThat(hits).as("lines with a word from %s", WORD_LIST).isEmpty();
    }

    /** The formatters wrap code, but neither comments nor strings. */
    @Test
    void javaAndCLinesHaveAtMost120Characters() throws IOException {
        List<String> hits = new ArrayList<>();
        for (Path file : files(Pattern.compile(".*\\.(java|c|h)"))) {
            List<String> lines = Files.readAllLines(ROOT.resolve(file));
            for (int i = 0; i < lines.size(); i++) {
                if (lines.get(i).length() > 120) {
                    hits.add("%n%s:%d".formatted(file, i + 1));
                }
            }
        }
        assertThat(hits).isEmpty();
    }

    /** A filter that ignores its element is an {@code if} whose condition comes after its result. */
    @Test
    void noFilterIgnoresItsElement() throws IOException {
        Pattern ignoringFilter = Pattern.compile("\\.filter\\(\\s*_\\s*->");
        List<Path> hits = new ArrayList<>();
        for (Path file : files(Pattern.compile(".*\\.java"))) {
            if (ignoringFilter.matcher(Files.readString(ROOT.resolve(file))).find()) {
                hits.add(file);
            }
        }
        assertThat(hits)
                .as("files with a filter that should be a plain condition")
                .isEmpty();
    }

    @Test
    void findsEveryListedWordInsideAnIdentifier() throws IOException {
        Pattern vague = vagueWords();
        for (String word : listedWords()) {
            String constant = "IS_" + word.toUpperCase(Locale.ROOT).replace(' ', '_') + "_NOW";
            assertThat(splitIdentifiers(constant)).containsPattern(vague);
        }
    }

    private static String splitIdentifiers(String line) {
        return WORD_BOUNDARY_IN_IDENTIFIER.matcher(line).replaceAll(" ").toLowerCase(Locale.ROOT);
    }

    private static List<String> listedWords() throws IOException {
        return Files.readAllLines(WORD_LIST).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }

    /** A word directly inside quotes is allowed, because it is a value, such as the name of a Unix user. */
    private static Pattern vagueWords() throws IOException {
        return Pattern.compile(
                listedWords().stream().collect(Collectors.joining("|", "\\b(", ")\\b(?<![\"`]\\w{1,20}(?=[\"`]))")));
    }

    /** Returns the files of the checkout whose relative path matches one of the patterns. */
    private static List<Path> files(Pattern... patterns) throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(ROOT, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                return SKIPPED.contains(directory) || directory.endsWith("target") || directory.endsWith("__pycache__")
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                Path relative = ROOT.relativize(file);
                if (List.of(patterns).stream()
                        .anyMatch(
                                pattern -> pattern.matcher(relative.toString()).matches())) {
                    files.add(relative);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        assertThat(files).isNotEmpty();
        return files;
    }
}

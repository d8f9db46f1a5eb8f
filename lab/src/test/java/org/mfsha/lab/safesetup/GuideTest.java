package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that no command in the operator documentation is accidentally left out of {@link GuideLabTest}, and tests the
 * comparison of output.
 */
final class GuideTest {
    /** The languages of blocks without commands. A block without a language contains output or file contents. */
    private static final List<String> NON_COMMAND_LANGUAGES = List.of("", "yaml");

    private static final Pattern COMMAND = Pattern.compile(
            "(?:\\S*[#$] .*|(?:mfsha|systemctl|apt|ssh|scp|curl|ip|make|bin/lab|mfsmaster|cp|mv|ln|ucarp) [^=]*)");
    private static final Pattern HEADING = Pattern.compile("### (mfsha .*)");
    private static final Pattern NAMED_CHAPTER = Pattern.compile("page\\(\"([^\"]+)\"\\)\\s*\\.chapter\\(\"([^\"]+)\"");
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));
    private static final GuideDocument QUICK_START = GuideDocument.page("quick-start");

    /** The commands for containers are run by {@code make containers}, which does not read them from the page. */
    static List<String> documents() throws IOException {
        try (Stream<Path> pages = Files.list(ROOT.resolve("docs/guide"))) {
            return Stream.concat(
                            Stream.of("README.md", "docs/reference/host-changes.md", "docs/reference/platforms.md"),
                            pages.map(page -> ROOT.relativize(page).toString()).sorted())
                    .filter(page -> !page.endsWith("containers.md"))
                    .toList();
        }
    }

    private static Stream<CodeBlock> blocks() throws IOException {
        return documents().stream().flatMap(document -> GuideDocument.read(document).blocks().stream());
    }

    private static String labTests() throws IOException {
        var sources = new StringBuilder();
        Path directory = ROOT.resolve("lab/src/test/java/org/mfsha/lab/safesetup");
        try (DirectoryStream<Path> tests = Files.newDirectoryStream(directory, "{*LabTest,Month*}.java")) {
            for (Path test : tests) {
                sources.append(Files.readString(test));
            }
        }
        return sources.toString();
    }

    @ParameterizedTest
    @MethodSource("documents")
    void everyCommandBlockSpecifiesHostOrReasonForBeingUntested(String document) throws Exception {
        for (CodeBlock block : GuideDocument.read(document).blocks()) {
            String location = document + ":" + block.line();
            if (NON_COMMAND_LANGUAGES.contains(block.infoString())) {
                assertThat(block.text())
                        .as(location)
                        .noneMatch(line -> COMMAND.matcher(line).matches());
            } else {
                assertThat(block.isRunnable() || block.untestedReason().isPresent())
                        .as(location + ": ```" + block.infoString())
                        .isTrue();
            }
        }
    }

    @Test
    void hostsAreTakenOnlyFromTextThatARendererShows() {
        var visible = new CodeBlock(1, "", "", "sh", List.of("# On m2 and w1:", "true"));
        var hidden = new CodeBlock(1, "", "", "sh on m2 and w1", List.of("true"));

        assertThat(visible.steps(Hosts.NAMES)).containsExactly(new Step(3, List.of("m2", "w1"), "true", List.of()));
        assertThat(hidden.isRunnable()).isFalse();
    }

    @Test
    void everySeparateBlockIsInASectionThatALabTestNames() throws Exception {
        String tests = labTests();

        assertThat(blocks().filter(CodeBlock::isSeparate))
                .isNotEmpty()
                .allSatisfy(block -> assertThat(tests.contains('"' + block.section() + '"'))
                        .as(block.section())
                        .isTrue());
    }

    @Test
    void everyPageWithCommandsToRunIsNamedByALabTest() throws Exception {
        String tests = labTests();

        assertThat(documents().stream()
                        .filter(page -> page.startsWith("docs/guide/"))
                        .filter(page ->
                                GuideDocument.read(page).blocks().stream().anyMatch(CodeBlock::isRunnable))
                        .filter(page -> !tests.contains('"' + page + '"'))
                        .map(page -> page.replaceAll("docs/guide/|\\.md", ""))
                        .filter(name -> !tests.contains('"' + name + '"')))
                .isEmpty();
    }

    /** The tests name chapters, so a new chapter of a tested page would otherwise be left out. */
    @Test
    void everyChapterWithCommandsToRunIsNamedByALabTest() throws Exception {
        String tests = labTests();

        assertThat(Stream.of("backup", "maintenance", "monitoring", "nodes", "setup", "troubleshooting", "upgrade")
                        .flatMap(name -> GuideDocument.page(name).blocks().stream())
                        .filter(block -> block.isRunnable() && !block.isSeparate())
                        .map(CodeBlock::chapter))
                .isNotEmpty()
                .allMatch(chapter -> tests.contains('"' + chapter + '"'));
    }

    /** Most lab tests run only weekly, so a renamed heading would be noticed late. */
    @Test
    void everyChapterThatALabTestNamesExists() throws Exception {
        assertThat(NAMED_CHAPTER.matcher(labTests()).results())
                .isNotEmpty()
                .allSatisfy(
                        match -> assertThat(GuideDocument.page(match.group(1)).blocks())
                                .map(CodeBlock::chapter)
                                .contains(match.group(2)));
    }

    @Test
    void readmeInstallsWithCommandsOfQuickStartInSameOrder() {
        List<String> readme = commandsOnHosts(GuideDocument.read("README.md").blocks());
        assertThat(readme).isNotEmpty();
        assertThat(commandsOnHosts(QUICK_START.blocks())).containsSubsequence(readme);
    }

    /** A command counts once for each host. No block is exempt, and no line may combine several commands. */
    @Test
    void quickStartReachesAFailoverWithAtMostTenCommandsOnAllHostsTogether() {
        List<CodeBlock> blocks = QUICK_START.blocks();
        List<String> commands = commandsOnHosts(blocks);
        int builds = 1;
        int copies = Hosts.TRIO.size() - 1;

        assertThat(blocks).allMatch(block -> block.isRunnable() && !block.isSeparate());
        assertThat(commands).allSatisfy(command -> assertThat(command).doesNotContainPattern("[;&|`]|\\$\\("));
        assertThat(commands)
                .filteredOn(command -> command.contains("apt install"))
                .hasSameSizeAs(Hosts.TRIO);
        assertThat(commands.getLast()).contains("mfsha test-failover");
        assertThat(builds + copies + commands.size()).isLessThanOrEqualTo(10);
    }

    private static List<String> commandsOnHosts(List<CodeBlock> blocks) {
        return steps(blocks)
                .filter(step -> !step.hosts().contains(CodeBlock.CHECKOUT))
                .flatMap(step -> step.hosts().stream().map(host -> host + ": " + withoutComment(step)))
                .toList();
    }

    @Test
    void continuousIntegrationRunsEveryMakeCommandOfReadme() throws Exception {
        var scripts = new StringBuilder();
        for (String file : List.of(".github/workflows/ci.yml", ".ci/run", "scripts/testrun/suites.py")) {
            scripts.append(Files.readString(ROOT.resolve(file)));
        }
        assertThat(steps(GuideDocument.read("README.md").blocks()).filter(Step::isMakeTarget))
                .isNotEmpty()
                .allSatisfy(step -> assertThat(scripts)
                        .containsPattern("(?m)^[^#\n]*" + withoutComment(step).replace(" ", "( --\\S+)* ") + "\\s"));
    }

    private static Stream<Step> steps(List<CodeBlock> blocks) {
        return blocks.stream().flatMap(block -> block.steps(Hosts.TRIO).stream());
    }

    private static String withoutComment(Step step) {
        return step.command().replaceFirst(" +#.*", "");
    }

    @Test
    void everyCommandInReferenceHasExampleInGuide() throws Exception {
        List<String> exampleLines = examples();
        List<String> commands = Files.readAllLines(ROOT.resolve("docs/reference/manual.md")).stream()
                .map(HEADING::matcher)
                .filter(Matcher::matches)
                .map(heading -> heading.group(1))
                .toList();
        assertThat(commands).contains("mfsha status", "mfsha pause", "mfsha resume", "mfsha archive list");
        assertThat(commands).allSatisfy(command -> assertThat(exampleLines).anyMatch(line -> line.contains(command)));
    }

    private static List<String> examples() throws IOException {
        return blocks().filter(block -> !NON_COMMAND_LANGUAGES.contains(block.infoString()))
                .flatMap(block -> block.text().stream())
                .toList();
    }

    @Test
    void outputComparisonIgnoresNumbersAndElidedText() {
        var step = new Step(1, List.of("m1"), "mfsha status", List.of("Leader:   m1, epoch 3", "...", "w1  12 ms ago"));

        assertThat(step.firstMissingLine("Leader: m1, epoch 4\nm2 7 ms ago\nw1 250 ms ago"))
                .isEmpty();
        assertThat(step.firstMissingLine("Leader: m2, epoch 4\nm2 7 ms ago\nw1 250 ms ago"))
                .contains("Leader:   m1, epoch 3");
        assertThat(step.firstMissingLine("Leader: m1, epoch 4\nw2 7 ms ago")).contains("w1  12 ms ago");
    }

    @Test
    void exampleValueCanBeLeftOpenWhileTheRestOfItsLineMustMatch() {
        var step = new Step(1, List.of("m1"), "mfsha status", List.of("Leader:   m2, epoch 3")).withAnyValueFor("m2");

        assertThat(step.firstMissingLine("Leader: m3, epoch 4")).isEmpty();
        assertThat(step.firstMissingLine("Leader: NONE")).contains(", epoch 3");
    }

    @Test
    void answersAConfirmationThatFollowsOtherOutput() {
        var step = new Step(1, List.of("m1"), "mfsha init m2", List.of("...", "Changes:", "Continue? [no]: yes"));

        assertThat(step.input()).isEqualTo("yes\n");
        assertThat(step.firstMissingLine("Changes:\nContinue? [no]: done")).isEmpty();
    }

    @Test
    void usesTextAfterInteractivePromptsAsInput() {
        List<String> expectedOutput = List.of("Address [10.77.0.100]:", "Others: m2", "This host is m1 of [m1, m2]");
        var step = new Step(1, List.of("m1"), "mfsha init", expectedOutput);

        assertThat(step.input()).isEqualTo("\nm2\n");
        assertThat(step.firstMissingLine("Address [10.77.0.100]: Others: This host is m1 of [m1, m2]"))
                .isEmpty();
    }
}

package org.mfsha.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.lab.system.Commands;

/** Tests the checks of tools and of style, and which make targets install packages. */
final class CheckScriptsTest {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));
    private static final String VAGUE = "Nobody";

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"build", "unit"})
    void targetForOrdinaryUsersChecksToolsAndInstallsNothing(String target) throws Exception {
        assertThat(commandsOf(target)).contains("scripts/check-tools").doesNotContain("scripts/setup");
    }

    @ParameterizedTest
    @ValueSource(strings = {"demo", "test", "check", "deb", "packages", "fuzz", "readme"})
    void targetForNewMachinesInstallsToolsBeforeItChecksThem(String target) throws Exception {
        assertThat(commandsOf(target)).containsSubsequence("scripts/setup", "scripts/check-tools");
    }

    @Test
    void namesAllMissingToolsAtOnce() throws Exception {
        Commands.run("sh", "-c", "for p in dirname readlink sed; do cp $(command -v $p) $0; done", directory + "/");

        Commands.Result result = Commands.tryRun(
                List.of("env", "-u", "CC", "PATH=" + directory, ROOT + "/scripts/check-tools", "--unit"));

        assertThat(result.exit()).isOne();
        assertThat(result.output()).contains("apt-get install gcc libc6-dev maven python3 perl-base git groff-base");
    }

    @Test
    void reportsEachViolationOfStyleWithItsLine() throws Exception {
        write("A.java", "", "is" + VAGUE + "Here", "IS_" + VAGUE + "_HERE", "x".repeat(121), "a.filter(", "_ -> b)");
        write("scripts/tool", VAGUE);

        Commands.Result result = checkStyle();

        assertThat(result.exit()).isOne();
        assertThat(result.output().lines().map(line -> line.split(": ", 2)[0]))
                .containsExactly("A.java:2", "A.java:3", "A.java:4", "A.java:5", "scripts/tool:1");
    }

    @Test
    void acceptsQuotedWordsLongLinesOfDocumentsAndGeneratedFiles() throws Exception {
        write("A.java", '"' + VAGUE + '"', "x".repeat(120));
        write("guide.md", '`' + VAGUE + '`', "x".repeat(121));
        write("core/target/B.java", VAGUE);

        assertThat(checkStyle()).isEqualTo(new Commands.Result(0, ""));
    }

    /** Uses another directory, because even a dry run writes the list of sources. */
    private String commandsOf(String target) throws IOException, InterruptedException {
        write("Makefile", "include " + ROOT.resolve("Makefile"), "%:: ;");
        return Commands.run("make", "--dry-run", "--no-builtin-rules", "-C", directory.toString(), "MAKE=true", target);
    }

    private Commands.Result checkStyle() throws IOException, InterruptedException {
        return Commands.tryRun(List.of(ROOT + "/scripts/check-style", "--root", directory.toString()));
    }

    private void write(String file, String... lines) throws IOException {
        Files.createDirectories(directory.resolve(file).getParent());
        Files.write(directory.resolve(file), List.of(lines));
    }
}

package org.mfsha.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Validates the generated manual pages with groff and the generated completion script with bash. */
final class ManualTest {
    private static final Path EXAMPLE = Path.of(System.getProperty("mfsha.root"), "packaging/mfsha.cfg.dist");

    @TempDir
    private Path directory;

    @BeforeEach
    void generateFiles() throws IOException {
        ManualPages.write(EXAMPLE, new ManFooter("1.0", "2026-11-26"), directory);
    }

    private String output(String... command) throws IOException {
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    /** Renders a manual page without overstriking, with lines long enough that no paragraph is wrapped. */
    private String text(String page) throws IOException {
        return output("groff", "-man", "-rLL=2000n", "-Tascii", "-P-c", "-P-b", "-P-u", page);
    }

    @ParameterizedTest
    @ValueSource(strings = {"mfsha.8", "mfsha.cfg.5"})
    void groffReportsNoWarnings(String page) throws Exception {
        assertThat(output("groff", "-man", "-ww", "-z", "-Tutf8", page)).isEmpty();
    }

    @Test
    void commandsPageListsCommandsOptionsAndExitStatuses() throws Exception {
        assertThat(text("mfsha.8"))
                .contains("mfsha - automatic failover of the MooseFS master")
                .contains(
                        "mfsha archive list ", "mfsha restore ", "--into DIR", "(default: 1h)", "mfsha external-check")
                .contains("the cluster has no leader")
                .doesNotContain("warm-up", "[-h]");
    }

    @Test
    void configPageListsEveryKeyOfExampleConfiguration() throws Exception {
        String page = text("mfsha.cfg.5");
        assertThat(Pattern.compile("(?m)^# ([A-Z_]+ = .*)$")
                        .matcher(Files.readString(EXAMPLE))
                        .results()
                        .map(key -> key.group(1)))
                .hasSizeGreaterThan(20)
                .allSatisfy(key -> assertThat(page).contains(key));
    }

    @ParameterizedTest
    @CsvSource({
        "mfsha sta,          status",
        "mfsha exte,         external-check",
        "mfsha archive li,   list",
        "mfsha status --j,   --json",
        "mfsha restore --in, --into",
        "mfsha warm,         ''",
        "mfsha keygen NONE,  ''"
    })
    void bashCompletesCommandsAndOptions(String typed, String completed) throws Exception {
        String script = "source ./mfsha.bash; COMP_WORDS=(" + typed.replace("NONE", "''")
                + "); COMP_CWORD=$((${#COMP_WORDS[@]} - 1));" + " _mfsha; echo \"${COMPREPLY[*]}\"";
        assertThat(output("bash", "-euc", script).strip()).isEqualTo(completed);
    }
}

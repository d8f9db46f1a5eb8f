package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import org.mfsha.node.control.ExitStatus;

/** Tests the conventional ways to request help and the version. */
final class HelpTest {
    private static String output(String... arguments) {
        var text = new StringWriter();
        assertThat(Cli.run(_ -> ExitStatus.OK, new PrintWriter(text), new PrintWriter(text), arguments))
                .isZero();
        return text.toString();
    }

    @Test
    void overviewHasOneShortLineForEachCommand() {
        assertThat(output("help"))
                .isEqualTo(output("--help"))
                .contains("Recovery:\n  evict ")
                .doesNotContain("warm-up");
        assertThat(output("help").lines()).hasSizeLessThan(70).allMatch(line -> line.length() <= 80);
    }

    @Test
    void helpTakesACommand() {
        assertThat(output("help", "member")).contains("prefer").doesNotContain("Recovery:");
        assertThat(output("help", "member", "add")).startsWith("Usage: mfsha member add");
    }

    @Test
    void versionIsAnOptionAndACommand() {
        assertThat(output("--version")).startsWith("mfsha ");
    }
}

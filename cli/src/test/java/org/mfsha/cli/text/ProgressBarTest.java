package org.mfsha.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.Terminal;

final class ProgressBarTest {
    private static final String CLEAR_LINE = "\r\u001b[K";

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private Optional<String> progress = Optional.of("loading, 1 of 2");

    private ProgressBar progressBar(Optional<Terminal> terminal) {
        return new ProgressBar(new PrintWriter(out), new PrintWriter(err), () -> terminal, () -> progress);
    }

    @Test
    void redrawsOneLineOnTerminalAndClearsItOnClose() {
        try (ProgressBar bar = progressBar(Optional.of(new Terminal(24, 10)))) {
            bar.draw();
            bar.println("a line that stays");
            progress = Optional.empty();
            bar.draw();
            progress = Optional.of("saving");
            bar.draw();
        }

        assertThat(out).hasToString("loading, " + CLEAR_LINE + "a line that stays\nsaving" + CLEAR_LINE);
        assertThat(err).hasToString("");
    }

    @Test
    void writesProgressToStderrWithoutTerminal() {
        try (ProgressBar bar = progressBar(Optional.empty())) {
            bar.draw();
            bar.println("a result");
        }

        assertThat(out).hasToString("a result\n");
        assertThat(err).hasToString("loading, 1 of 2\n");
    }
}

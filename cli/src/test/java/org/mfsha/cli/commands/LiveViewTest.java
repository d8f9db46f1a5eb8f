package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.LocalTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.cli.text.AnsiStyle;
import org.mfsha.linux.Terminal;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.StatusExamples;

final class LiveViewTest {
    private final StringWriter screen = new StringWriter();
    private final PrintWriter out = new PrintWriter(screen, true);

    @Test
    void redrawsInPlaceAndRestoresTerminalOnExit() throws Exception {
        var view = new LiveView(out, () -> Optional.of(new Terminal(24, 80)));
        view.run(() -> {
            if (screen.toString().contains("one")) {
                view.stop();
                return "three";
            }
            return "one\ntwo\n";
        });

        assertThat(screen.toString())
                .startsWith("\u001b[?1049h\u001b[?25l\u001b[Hone\u001b[K\r\ntwo\u001b[K\u001b[J")
                .endsWith("\u001b[?25h\u001b[?1049lone\ntwo\n");
    }

    @Test
    void omitsLinesBelowBottomOfTerminal() throws Exception {
        var view = new LiveView(out, () -> Optional.of(new Terminal(3, 10)));
        view.run(() -> {
            if (screen.toString().contains("top")) {
                view.stop();
            }
            return "top\nwraps into two lines\nbottom\n";
        });

        String drawn = screen.toString();
        assertThat(drawn.substring(0, drawn.indexOf("\u001b[J")))
                .contains("wraps")
                .doesNotContain("bottom");
    }

    @Test
    void exitsWhenTerminalIsUnavailable() throws Exception {
        new LiveView(out, Optional::empty).run(() -> "text");

        assertThat(screen.toString()).doesNotContain("text");
    }

    @Test
    void showsErrorAndLastKnownStatusWhileAgentIsUnreachable() {
        var reachable = List.of(true, false, true).iterator();
        var times = List.of(LocalTime.of(3, 0, 1), LocalTime.of(3, 0, 1), LocalTime.of(3, 0, 2), LocalTime.of(3, 0, 3))
                .iterator();
        var watched = new WatchedStatus(
                () -> {
                    if (reachable.next()) {
                        return status();
                    }
                    throw new CommandException(ExitStatus.UNREACHABLE, new IllegalStateException("connection refused"));
                },
                () -> times.hasNext() ? times.next() : LocalTime.of(3, 0, 4),
                AnsiStyle.PLAIN);

        assertThat(watched.render())
                .startsWith("03:00:01, refreshed every second")
                .contains("Leader:     m1");
        assertThat(watched.render())
                .startsWith("03:00:02, could not get the status: connection refused")
                .contains("Last known status, from 03:00:01:\nLeader:     m1");
        assertThat(watched.render()).contains("every second").doesNotContain("Last known status");
    }

    @Test
    void usesColorsOnlyOnCapableTerminalWithoutNoColor() {
        Map<String, String> environment = Map.of("TERM", "xterm");
        assertThat(AnsiStyle.detect(true, environment)).isEqualTo(AnsiStyle.COLORED);
        assertThat(AnsiStyle.detect(false, environment)).isEqualTo(AnsiStyle.PLAIN);
        assertThat(AnsiStyle.detect(true, Map.of("TERM", "xterm", "NO_COLOR", "1")))
                .isEqualTo(AnsiStyle.PLAIN);
        assertThat(AnsiStyle.detect(true, Map.of("TERM", "dumb"))).isEqualTo(AnsiStyle.PLAIN);
    }

    private static Status status() {
        return StatusExamples.of("m1", Optional.of("m1"), "", 1, List.of(), List.of());
    }
}

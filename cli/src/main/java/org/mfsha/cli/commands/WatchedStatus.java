package org.mfsha.cli.commands;

import java.time.LocalTime;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.cli.text.AnsiStyle;
import org.mfsha.cli.text.StatusText;
import org.mfsha.node.status.Status;

/**
 * Renders the screen of {@code mfsha status --watch}. While the agent is unreachable, shows the error and the last
 * status received.
 */
final class WatchedStatus {
    private final Source source;
    private final Supplier<LocalTime> clock;
    private final AnsiStyle style;
    private Optional<TimedStatus> latest = Optional.empty();

    /** Fetches the status from the agent. */
    @FunctionalInterface
    interface Source {
        Status fetch() throws CommandException;
    }

    private record TimedStatus(Status status, LocalTime at) {}

    WatchedStatus(Source source, Supplier<LocalTime> clock, AnsiStyle style) {
        this.source = source;
        this.clock = clock;
        this.style = style;
    }

    /** Fetches the current status and returns the text to display. */
    String render() {
        try {
            latest = Optional.of(new TimedStatus(source.fetch(), clock.get()));
            return clock.get() + ", refreshed every second; press Ctrl-C to exit\n\n" + renderLatest();
        } catch (CommandException e) {
            return clock.get() + ", could not get the status: " + e.getMessage() + "\n\n"
                    + latest.map(last -> "Last known status, from " + last.at() + ":\n")
                            .orElse("") + renderLatest();
        }
    }

    private String renderLatest() {
        return latest.map(last -> StatusText.render(last.status(), style)).orElse("");
    }
}

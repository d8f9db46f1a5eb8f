package org.mfsha.cli.commands;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.mfsha.cli.text.AnsiStyle;
import org.mfsha.linux.Terminal;

/**
 * Redraws text in place until a signal terminates the process or the terminal is closed. On exit, restores the terminal
 * and prints the last text on it. Thread-safe.
 */
final class LiveView {
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);
    /** Switches to the alternate screen (an xterm feature that other terminals support too) and hides the cursor. */
    private static final String ENTER_ALTERNATE_SCREEN = "\u001b[?1049h\u001b[?25l";

    private static final String EXIT_ALTERNATE_SCREEN = "\u001b[?25h\u001b[?1049l";
    private static final String HOME = "\u001b[H";
    private static final String CLEAR_LINE = "\u001b[K";
    private static final String CLEAR_BELOW = "\u001b[J";

    private final PrintWriter out;
    private final Supplier<Optional<Terminal>> terminal;
    private final CountDownLatch stopped = new CountDownLatch(1);

    @GuardedBy("this")
    private String latest = "";

    /** @param terminal supplies the terminal size, which may change at any time */
    LiveView(PrintWriter out, Supplier<Optional<Terminal>> terminal) {
        this.out = out;
        this.terminal = terminal;
    }

    /** Draws the supplied text every second until {@link #stop} is called. */
    void run(Supplier<String> text) throws InterruptedException {
        synchronized (this) {
            out.print(ENTER_ALTERNATE_SCREEN);
        }
        do {
            draw(text.get());
        } while (!stopped.await(REFRESH_INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
    }

    private synchronized void draw(String text) {
        Optional<Terminal> size = terminal.get();
        if (stopped.getCount() == 0 || size.isEmpty()) {
            stopped.countDown();
            return;
        }
        latest = text;
        out.print(HOME);
        out.print(String.join(CLEAR_LINE + "\r\n", truncateToScreen(text.lines().toList(), size.get())));
        out.print(CLEAR_LINE + CLEAR_BELOW);
        out.flush();
    }

    /**
     * Drops the lines that do not fit on the screen, counting wrapped lines, so that the top does not scroll out of
     * view.
     */
    private static List<String> truncateToScreen(List<String> lines, Terminal size) {
        int rows = 0;
        for (int i = 0; i < lines.size(); i++) {
            rows += Math.max(1, Math.ceilDiv(AnsiStyle.width(lines.get(i)), size.columns()));
            if (rows > size.rows()) {
                return lines.subList(0, i);
            }
        }
        return lines;
    }

    /** Stops redrawing, restores the terminal and prints the last text. */
    synchronized void stop() {
        stopped.countDown();
        out.print(EXIT_ALTERNATE_SCREEN + latest);
        out.flush();
    }
}

package org.mfsha.cli.text;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.PrintWriter;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.mfsha.linux.Terminal;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.node.workers.Workers;
import picocli.CommandLine;

/**
 * Displays the progress of a long-running command. On a terminal, it redraws a single line and erases that line at the
 * end. Otherwise, it prints one line per minute to standard error. Thread-safe.
 */
public final class ProgressBar implements AutoCloseable {
    private static final String CLEAR_LINE = "\r\u001b[K";
    private static final int TERMINAL_INTERVAL_SECONDS = 1;
    private static final int LOG_INTERVAL_SECONDS = 60;

    private final PrintWriter out;
    private final PrintWriter err;
    private final Supplier<Optional<Terminal>> terminal;
    private final Supplier<Optional<String>> progress;
    private final ScheduledExecutorService scheduler = Workers.scheduler("progress-bar");

    @GuardedBy("this")
    private boolean drawn;

    /** Creates an instance that draws only when {@link #draw} is called. */
    ProgressBar(
            PrintWriter out,
            PrintWriter err,
            Supplier<Optional<Terminal>> terminal,
            Supplier<Optional<String>> progress) {
        this.out = out;
        this.err = err;
        this.terminal = terminal;
        this.progress = progress;
    }

    /**
     * Starts displaying progress periodically.
     *
     * @param command the command whose output streams are used
     * @param progress supplies the progress text, or empty if there is nothing to report
     */
    public static ProgressBar start(CommandLine command, Supplier<Optional<String>> progress) {
        var progressBar = new ProgressBar(command.getOut(), command.getErr(), Terminal::ofOutput, progress);
        int intervalSeconds = Terminal.ofOutput().isPresent() ? TERMINAL_INTERVAL_SECONDS : LOG_INTERVAL_SECONDS;
        var _ = progressBar.scheduler.scheduleAtFixedRate(
                progressBar::draw, intervalSeconds, intervalSeconds, TimeUnit.SECONDS);
        return progressBar;
    }

    /** Displays the current progress. */
    synchronized void draw() {
        Optional<String> message = progress.get();
        Optional<Terminal> size = terminal.get();
        if (size.isEmpty()) {
            message.ifPresent(err::println);
            err.flush();
            return;
        }
        clear();
        message.ifPresent(text -> {
            out.print(text.substring(
                    0, Math.min(text.length(), size.get().columns() - 1))); // A wrapped line could not be erased.
            drawn = true;
        });
        out.flush();
    }

    /** Erases the progress line and prints a line of regular output. */
    public synchronized void println(String line) {
        clear();
        out.println(Printable.lines(line));
        out.flush();
    }

    @GuardedBy("this")
    private void clear() {
        if (drawn) {
            out.print(CLEAR_LINE);
            drawn = false;
        }
    }

    /** Stops the updates and erases the progress line. */
    @Override
    public synchronized void close() {
        scheduler.shutdownNow();
        clear();
        out.flush();
    }
}

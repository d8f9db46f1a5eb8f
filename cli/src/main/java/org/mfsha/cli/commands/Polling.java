package org.mfsha.cli.commands;

import java.io.PrintWriter;
import java.time.Duration;
import org.mfsha.node.control.ExitStatus;

/** Paces a command that polls for a state of other hosts, and prints what it is waiting for. Not thread-safe. */
final class Polling {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final PrintWriter out;
    private final Duration timeout;
    private final long startNanos = System.nanoTime();
    private String printed = "";

    Polling(PrintWriter out, Duration timeout) {
        this.out = out;
        this.timeout = timeout;
    }

    /**
     * Prints a message unless it is the same as the previous one, and waits until the next poll is due.
     *
     * @throws CommandException with that message, if the timeout has elapsed
     */
    void pause(String message) throws CommandException, InterruptedException {
        if (System.nanoTime() - startNanos > timeout.toNanos()) {
            throw new CommandException(
                    ExitStatus.FAILED, "gave up after " + timeout.toMinutes() + " minutes: " + message);
        }
        String subject = message.replaceAll("\\b[0-9]+\\b", ""); // A changed count is not worth another line.
        if (!subject.equals(printed)) {
            out.println(message);
            out.flush();
            printed = subject;
        }
        pause();
    }

    /** Waits until the next poll is due. */
    void pause() throws CommandException, InterruptedException {
        Thread.sleep(INTERVAL);
    }
}

package org.mfsha.agent.runtime;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;
import java.util.logging.Formatter;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.mfsha.moosefs.files.Printable;

/**
 * Writes the agent's log to standard error. Lines start with a syslog priority under journald, and with a timestamp
 * otherwise.
 */
final class Logging extends Formatter {
    /** The log manager keeps only weak references to loggers. */
    private static final Logger PROJECT = new ProjectLogger();

    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSZ", Locale.ROOT)
            .withZone(ZoneId.systemDefault());

    private static final Duration BLOCKED_AFTER = Duration.ofSeconds(10);

    private final boolean journal;

    /**
     * The parent of mfsha's loggers. The log manager resets all loggers in a shutdown hook of its own, which runs
     * concurrently with the agent's. This logger ignores the reset, so that the shutdown is logged.
     */
    private static final class ProjectLogger extends Logger {
        ProjectLogger() {
            super("org.mfsha", null);
        }

        @Override
        public void removeHandler(Handler handler) {}

        @Override
        public void setLevel(@Nullable Level level) {
            if (level != null) {
                super.setLevel(level);
            }
        }
    }

    Logging(boolean journal) {
        this.journal = journal;
    }

    /**
     * Replaces the default handler. systemd sets JOURNAL_STREAM if the output goes to the journal (systemd.exec(5)).
     *
     * @return the new handler, which the caller must flush before the process exits
     */
    static LogWriter install(System.Logger.Level level) {
        var format = new Logging(System.getenv("JOURNAL_STREAM") != null);
        // A separate stream, because a blocked write would hold the lock of System.err.
        var out = new PrintStream(new FileOutputStream(FileDescriptor.err), false, System.err.charset());
        LogWriter handler = LogWriter.start(out, format, BLOCKED_AFTER);
        LogManager.getLogManager().reset();
        LogManager.getLogManager().addLogger(PROJECT);
        Logger.getLogger("").addHandler(handler);
        PROJECT.addHandler(handler);
        PROJECT.setUseParentHandlers(false);
        setLevel(level);
        return handler;
    }

    static void setLevel(System.Logger.Level level) {
        PROJECT.setLevel(Level.parse(Integer.toString(level.getSeverity())));
    }

    @Override
    public String format(LogRecord record) {
        var text = new StringWriter();
        int severity = record.getLevel().intValue();
        // syslog(3) priorities, which journald takes from the start of each line (sd-daemon(3)).
        int priority = severity >= Level.SEVERE.intValue()
                ? 3
                : severity >= Level.WARNING.intValue() ? 4 : severity >= Level.INFO.intValue() ? 6 : 7;
        String name = switch (priority) {
            case 3 -> "ERROR";
            case 4 -> "WARNING";
            case 6 -> "INFO";
            default -> "DEBUG";
        };
        formatIntegersPlainly(record);
        text.append(name).append(' ').append(formatMessage(record)).append('\n');
        if (record.getThrown() != null) {
            record.getThrown().printStackTrace(new PrintWriter(text));
        }
        String printable = Printable.lines(text.toString());
        return journal
                ? printable
                        .lines()
                        .map(line -> "<" + priority + ">" + line + "\n")
                        .collect(Collectors.joining())
                : TIME.format(record.getInstant()) + " " + printable;
    }

    /** MessageFormat would group the digits, so that a PID or a version could not be copied into a command. */
    private static void formatIntegersPlainly(LogRecord record) {
        if (record.getParameters() != null) {
            record.setParameters(Arrays.stream(record.getParameters())
                    .map(value -> value instanceof Long || value instanceof Integer ? value.toString() : value)
                    .toArray());
        }
    }
}

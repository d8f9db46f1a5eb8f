package org.mfsha.agent.runtime;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Workers;

/**
 * Writes log records on a thread of its own, so that no other thread waits for the reader of the log. Records that do
 * not fit into the queue are dropped, and their number is logged in their place. Thread-safe.
 */
final class LogWriter extends Handler {
    private static final int MAX_QUEUED_CHARS = 1 << 20;

    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(5);

    private final PrintStream out;
    private final Duration blockedAfter;

    /** A record stays in the queue until it has been written. */
    @GuardedBy("this")
    private final Deque<String> queue = new ArrayDeque<>();

    @GuardedBy("this")
    private int queuedChars;

    @GuardedBy("this")
    private long dropped;

    /** When the first record of the queue became the first. */
    @GuardedBy("this")
    private long progressNanos;

    private LogWriter(PrintStream out, Duration blockedAfter) {
        this.out = out;
        this.blockedAfter = blockedAfter;
    }

    /** @param blockedAfter how long a write may take before {@link #problem} reports it */
    static LogWriter start(PrintStream out, Logging format, Duration blockedAfter) {
        var writer = new LogWriter(out, blockedAfter);
        writer.setFormatter(format);
        Workers.startOptional("log-writer", Workers.Priority.INHERITED, writer::run);
        return writer;
    }

    @Override
    public void publish(LogRecord record) {
        String text = getFormatter().format(record);
        synchronized (this) {
            if (dropped > 0 || queuedChars >= MAX_QUEUED_CHARS) {
                dropped++;
            } else {
                add(text);
            }
        }
    }

    private synchronized void add(String text) {
        if (queue.isEmpty()) {
            progressNanos = System.nanoTime();
        }
        queue.addLast(text);
        queuedChars += text.length();
        notifyAll();
    }

    private void run() throws InterruptedException {
        while (true) {
            out.print(awaitFirst());
            out.flush();
            removeFirst();
        }
    }

    private synchronized String awaitFirst() throws InterruptedException {
        while (queue.isEmpty()) {
            wait();
        }
        return queue.getFirst();
    }

    private synchronized void removeFirst() {
        queuedChars -= queue.removeFirst().length();
        progressNanos = System.nanoTime();
        if (dropped > 0 && queuedChars < MAX_QUEUED_CHARS / 2) {
            String notice = "dropped " + dropped + " log messages, because the log was not read fast enough";
            add(getFormatter().format(new LogRecord(Level.WARNING, notice)));
            dropped = 0;
        }
        notifyAll();
    }

    /** Returns a problem while a write is blocked. */
    synchronized Optional<Problem> problem() {
        return queue.isEmpty() || System.nanoTime() - progressNanos < blockedAfter.toNanos()
                ? Optional.empty()
                : Optional.of(ProblemId.LOG_BLOCKED.local(
                        "the agent's log is not being read, so messages may be dropped",
                        "run `systemctl restart systemd-journald` on that host, or check the container's log driver"));
    }

    @Override
    public void flush() {
        flush(FLUSH_TIMEOUT);
    }

    /** Waits until the queue is empty. The time for which a write has already been blocked counts. */
    synchronized void flush(Duration timeout) {
        long deadline = progressNanos + timeout.toNanos();
        try {
            while (!queue.isEmpty() && deadline - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Only flushes, because the log manager calls this method while the agent is still shutting down. */
    @Override
    public void close() {
        flush();
    }
}

package org.mfsha.agent.network.transport;

import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * Closes a socket that has been idle or open for too long. The built-in timeout of a blocking socket is not enough,
 * because a slow peer could extend it indefinitely by transferring one byte at a time.
 */
final class SocketTimeout implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(SocketTimeout.class.getName());

    private final Socket socket;
    private final long startNanos = System.nanoTime();
    private final ScheduledFuture<?> checkTask;
    private volatile long idleTimeoutNanos;
    private volatile long totalTimeoutNanos;
    private volatile long lastProgressNanos = startNanos;
    private volatile boolean expired;

    /**
     * Starts monitoring the socket, with the same value for the idle and the total timeout, as needed for the
     * handshake.
     *
     * @throws IOException if the timer has been shut down; the socket is then closed
     */
    SocketTimeout(Socket socket, Duration timeout, ScheduledExecutorService timer) throws IOException {
        this.socket = socket;
        setTimeouts(timeout, timeout);
        long intervalMillis = Math.max(10, Math.min(250, timeout.toMillis() / 4));
        try {
            this.checkTask =
                    timer.scheduleWithFixedDelay(this::check, intervalMillis, intervalMillis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            closeSocket();
            throw new IOException("the agent is stopping", e);
        }
    }

    /** Changes the timeouts. The total timeout counts from the creation of this object. */
    void setTimeouts(Duration idleTimeout, Duration totalTimeout) {
        idleTimeoutNanos = idleTimeout.toNanos();
        totalTimeoutNanos = totalTimeout.toNanos();
    }

    /** Records that a complete record was sent or received, which restarts the idle timeout. */
    void recordProgress() {
        lastProgressNanos = System.nanoTime();
    }

    /** Returns whether the socket was closed because a timeout expired. */
    boolean expired() {
        return expired;
    }

    /** Returns the time since the creation of this object. */
    long elapsedMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    private void check() {
        long now = System.nanoTime();
        if (now - lastProgressNanos > idleTimeoutNanos || now - startNanos > totalTimeoutNanos) {
            expired = true;
            close();
        }
    }

    private void closeSocket() {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, () -> "could not close " + socket + ": " + e);
        }
    }

    @Override
    public void close() {
        checkTask.cancel(false);
        closeSocket();
    }
}

package org.mfsha.node.control;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.mfsha.node.workers.Workers;

/**
 * Serves CLI requests on a Unix domain socket until closed. Handles at most 16 connections concurrently, each with a
 * timeout.
 */
public final class ControlServer implements AutoCloseable {
    /** The maximum size of a request. */
    public static final int MAX_REQUEST_BYTES = 64 * 1024;

    private static final System.Logger LOG = System.getLogger(ControlServer.class.getName());
    private static final int MAX_CONNECTIONS = 16;

    /**
     * The time that a command has to send its request after it has connected. It can be long, because only an
     * authorized user gets this far. It should be, because a command may stall on a busy host.
     */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

    private final Path path;
    private final OperationTable operations;
    private final Duration operationTimeout;
    private final ServerSocketChannel listener;
    private final Semaphore slots = new Semaphore(MAX_CONNECTIONS);
    private final ScheduledThreadPoolExecutor timer;

    /**
     * Binds the socket and starts serving requests.
     *
     * @param operationTimeout how long an operation may run before its connection is closed
     * @throws IOException if the socket cannot be bound; the message states the cause and the remedy
     */
    public ControlServer(Path path, OperationTable operations, Duration operationTimeout) throws IOException {
        this.path = path;
        this.operations = operations;
        this.operationTimeout = operationTimeout;
        this.listener = ControlSocket.bind(path);
        this.timer = Workers.scheduler("mfsha-control-deadlines");
        Workers.start("mfsha-control", this::accept);
    }

    @Override
    public void close() throws IOException {
        listener.close();
        timer.shutdownNow();
        Files.deleteIfExists(path);
    }

    private void accept() {
        while (listener.isOpen()) {
            try {
                SocketChannel connection = listener.accept();
                if (slots.tryAcquire()) {
                    Workers.startVirtual("mfsha-command", () -> serve(connection));
                } else {
                    connection.close();
                }
            } catch (IOException e) {
                if (listener.isOpen()) {
                    LOG.log(System.Logger.Level.WARNING, "could not accept a connection on control socket " + path, e);
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
                }
            }
        }
    }

    private void serve(SocketChannel connection) {
        try (connection) {
            if (!ControlSocket.isAuthorized(connection)) {
                return;
            }
            ScheduledFuture<?> readDeadline = closeAfter(connection, REQUEST_TIMEOUT);
            String request =
                    Wire.readLine(new BufferedInputStream(Channels.newInputStream(connection)), MAX_REQUEST_BYTES);
            readDeadline.cancel(false);
            ScheduledFuture<?> replyDeadline = closeAfter(connection, operationTimeout);
            try {
                OutputStream out = Channels.newOutputStream(connection);
                out.write(operations
                        .execute(request, line -> sendProgress(out, line))
                        .getBytes(StandardCharsets.UTF_8));
            } finally {
                replyDeadline.cancel(false);
            }
        } catch (IOException | RejectedExecutionException e) {
            LOG.log(System.Logger.Level.DEBUG, () -> "control connection closed: " + e);
        } finally {
            slots.release();
        }
    }

    private static void sendProgress(OutputStream out, String line) {
        try {
            out.write(line.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, () -> "could not send progress to the control client: " + e);
        }
    }

    private ScheduledFuture<?> closeAfter(SocketChannel connection, Duration timeout) {
        return timer.schedule(
                () -> {
                    connection.close();
                    return connection;
                },
                timeout.toMillis(),
                TimeUnit.MILLISECONDS);
    }
}

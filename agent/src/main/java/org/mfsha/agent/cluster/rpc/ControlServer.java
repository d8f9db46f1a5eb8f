package org.mfsha.agent.cluster.rpc;

import java.io.IOException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import tools.jackson.core.JacksonException;
import tools.jackson.jr.ob.JSON;

/**
 * Serves CLI requests on a Unix domain socket until closed. Handles at most 16 connections concurrently, each with a
 * timeout.
 */
public final class ControlServer implements AutoCloseable {
    /** The maximum size of a request. */
    public static final int MAX_REQUEST_BYTES = 64 * 1024;

    /**
     * JSON key. In a request: whether the client wants progress messages. In a line before the reply: a progress
     * message.
     */
    static final String PROGRESS = "progress";

    private static final System.Logger LOG = System.getLogger(ControlServer.class.getName());
    private static final int MAX_CONNECTIONS = 16;
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

    private final Path path;
    private final Map<String, Operation> operations;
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
    public ControlServer(Path path, Map<String, Operation> operations, Duration operationTimeout) throws IOException {
        this.path = path;
        this.operations = Map.copyOf(operations);
        this.operationTimeout = operationTimeout;
        this.listener = ControlSocket.bind(path);
        this.timer = new ScheduledThreadPoolExecutor(
                1,
                task -> Thread.ofPlatform()
                        .name("mfsha-control-deadlines")
                        .daemon()
                        .unstarted(task));
        timer.setRemoveOnCancelPolicy(true);
        Thread.ofPlatform().name("mfsha-control").daemon().start(this::accept);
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
                    Thread.ofVirtual().name("mfsha-command").start(() -> serve(connection));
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
            String request = Lines.read(connection, MAX_REQUEST_BYTES);
            readDeadline.cancel(false);
            ScheduledFuture<?> replyDeadline = closeAfter(connection, operationTimeout);
            try {
                Lines.write(connection, JSON.std.asString(handle(request, text -> sendProgress(connection, text))));
            } finally {
                replyDeadline.cancel(false);
            }
        } catch (IOException | JacksonException | RejectedExecutionException e) {
            LOG.log(System.Logger.Level.DEBUG, () -> "control connection closed: " + e);
        } finally {
            slots.release();
        }
    }

    private static void sendProgress(SocketChannel connection, String progress) {
        try {
            Lines.write(connection, JSON.std.asString(Map.of(PROGRESS, progress)));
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

    private Map<String, Object> handle(String request, Consumer<String> progress) {
        Optional<Map<String, Object>> object = Lines.parseObject(request);
        if (object.isEmpty()) {
            return failure("invalid request: expected a JSON object on a single line");
        }
        Map<String, Object> arguments = object.get();
        String name = String.valueOf(arguments.remove("operation"));
        boolean withProgress = Boolean.TRUE.equals(arguments.remove(PROGRESS));
        return Optional.ofNullable(operations.get(name))
                .map(operation -> run(name, withProgress ? all -> operation.run(all, progress) : operation, arguments))
                .orElseGet(() -> failure("unknown operation " + name + "; this agent supports "
                        + String.join(", ", new TreeSet<>(operations.keySet()))));
    }

    private static Map<String, Object> run(String name, Operation operation, Map<String, Object> arguments) {
        try {
            Map<String, Object> reply = new LinkedHashMap<>();
            reply.put("ok", true);
            reply.put("result", operation.run(arguments));
            return reply;
        } catch (OperationException e) {
            return failure(e.getMessage());
        } catch (RuntimeException e) {
            // Report the internal error to the user who ran the command.
            LOG.log(System.Logger.Level.ERROR, "operation " + name + " failed", e);
            return failure("internal error: " + e + "; see the agent's log for details");
        }
    }

    private static Map<String, Object> failure(String error) {
        Map<String, Object> reply = new LinkedHashMap<>();
        reply.put("ok", false);
        reply.put("error", error);
        return reply;
    }
}

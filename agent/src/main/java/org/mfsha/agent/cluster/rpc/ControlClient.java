package org.mfsha.agent.cluster.rpc;

import java.io.IOException;
import java.net.ProtocolException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.mfsha.agent.cluster.rpc.ControlException.Kind;
import tools.jackson.jr.ob.JSON;

/** Sends requests to the local agent through its control socket. Thread-safe. */
public final class ControlClient {
    private static final System.Logger LOG = System.getLogger(ControlClient.class.getName());
    private static final int MAX_REPLY_BYTES = 16 * 1024 * 1024;

    private final Path path;
    private final Duration timeout;

    /** @param timeout how long to wait for the agent's reply */
    public ControlClient(Path path, Duration timeout) {
        this.path = path;
        this.timeout = timeout;
    }

    /**
     * Sends a request and waits for the reply.
     *
     * @return the result of the operation
     * @throws ControlException if the agent does not respond or the operation fails
     */
    public Object request(String operation, Map<String, ?> arguments) throws ControlException {
        return request(buildRequest(operation, arguments), _ -> {});
    }

    /**
     * Sends a request, and passes progress messages to the consumer until the reply arrives.
     *
     * @throws ControlException see {@link #request(String, Map)}
     */
    public Object requestWithProgress(String operation, Map<String, ?> arguments, Consumer<String> progress)
            throws ControlException {
        Map<String, Object> line = buildRequest(operation, arguments);
        line.put(ControlServer.PROGRESS, true);
        return request(line, progress);
    }

    private static Map<String, Object> buildRequest(String operation, Map<String, ?> arguments) {
        Map<String, Object> request = new LinkedHashMap<>();
        request.put("operation", operation);
        request.putAll(arguments);
        return request;
    }

    private Object request(Map<String, Object> request, Consumer<String> progress) throws ControlException {
        Map<String, Object> reply = exchange(JSON.std.asString(request), progress);
        if (Boolean.TRUE.equals(reply.get("ok")) && reply.containsKey("result")) {
            return reply.get("result");
        }
        String error = String.valueOf(reply.get("error"));
        throw new ControlException(Kind.REFUSED, error);
    }

    private Map<String, Object> exchange(String request, Consumer<String> progress) throws ControlException {
        try (SocketChannel channel = connect()) {
            Thread timeoutThread = Thread.ofVirtual().start(() -> closeAfterTimeout(channel));
            try {
                Lines.write(channel, request);
                var lines = new LineReader(channel, MAX_REPLY_BYTES);
                Map<String, Object> line = parse(lines.next());
                while (line.containsKey(ControlServer.PROGRESS)) {
                    progress.accept(String.valueOf(line.get(ControlServer.PROGRESS)));
                    line = parse(lines.next());
                }
                return line;
            } finally {
                timeoutThread.interrupt();
            }
        } catch (AsynchronousCloseException e) {
            throw new ControlException(
                    Kind.BAD_REPLY, "the agent did not respond within " + timeout.toSeconds() + " s", e);
        } catch (IOException e) {
            String message = "the agent's reply on " + path + " was truncated or invalid: " + e.getMessage();
            throw new ControlException(Kind.BAD_REPLY, message, e);
        }
    }

    private static Map<String, Object> parse(String line) throws ProtocolException {
        return Lines.parseObject(line).orElseThrow(() -> new ProtocolException("not a JSON object"));
    }

    private SocketChannel connect() throws ControlException {
        try {
            return SocketChannel.open(UnixDomainSocketAddress.of(path));
        } catch (IOException e) {
            String message = Files.exists(path)
                    ? "could not connect to the mfsha agent on " + path + " (" + e.getMessage()
                            + "): run this command as root, and check that the agent (`mfsha run`) is running"
                    : "could not find the control socket " + path
                            + ": the mfsha agent is not running on this host, -c names a different configuration, or this user lacks permission; start the agent, or run this command as root";
            throw new ControlException(Kind.UNREACHABLE, message, e);
        }
    }

    private void closeAfterTimeout(SocketChannel channel) {
        try {
            Thread.sleep(timeout);
            channel.close();
        } catch (InterruptedException e) {
            LOG.log(System.Logger.Level.TRACE, "the agent replied before the timeout");
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "could not close the control connection", e);
        }
    }
}

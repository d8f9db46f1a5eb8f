package org.mfsha.node.control;

import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.mfsha.node.control.ControlException.Kind;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/** Sends requests to the local agent through its control socket. Thread-safe. */
public final class ControlClient {
    private static final System.Logger LOG = System.getLogger(ControlClient.class.getName());

    private final Path path;
    private final Duration timeout;

    /** @param timeout how long to wait for the agent's reply */
    public ControlClient(Path path, Duration timeout) {
        this.path = path;
        this.timeout = timeout;
    }

    /**
     * Sends a request and waits for its result.
     *
     * @throws ControlException if the agent does not respond or the operation fails
     */
    public <Q extends Record, R> R request(OperationType<Q, R> type, Q request) throws ControlException {
        return request(type, request, Caller.LOCAL);
    }

    /**
     * Sends a request, and passes progress messages to the caller until the result arrives.
     *
     * @throws ControlException if the agent does not respond or the operation fails
     */
    public <Q extends Record, R> R request(OperationType<Q, R> type, Q request, Caller caller) throws ControlException {
        // Encoded first: in a new JVM on a busy host, this can take longer than the agent waits for the request.
        byte[] line = Wire.request(type, request, caller).getBytes(StandardCharsets.UTF_8);
        try (SocketChannel channel = connect()) {
            Thread timeoutThread = Workers.startVirtual("control-timeout", () -> closeAfterTimeout(channel));
            try {
                Channels.newOutputStream(channel).write(line);
                return Wire.readReply(type, Wire.linesOf(Channels.newInputStream(channel)), caller);
            } finally {
                timeoutThread.interrupt();
            }
        } catch (OperationException e) {
            throw new ControlException(Kind.REFUSED, Failures.message(e), e);
        } catch (ClosedChannelException e) {
            throw new ControlException(
                    Kind.BAD_REPLY, "the agent did not respond within " + timeout.toSeconds() + " s", e);
        } catch (IOException e) {
            String message = "the agent's reply on " + path + " was truncated or invalid: " + e.getMessage();
            throw new ControlException(Kind.BAD_REPLY, message, e);
        }
    }

    private SocketChannel connect() throws ControlException {
        try {
            return SocketChannel.open(UnixDomainSocketAddress.of(path));
        } catch (IOException e) {
            String message = Files.exists(path)
                    ? "could not connect to the mfsha agent on " + path + " (" + e.getMessage()
                            + "): run this command as root, and check that the agent (`mfsha run`) is running"
                    : "could not find the control socket " + path
                            + ": the mfsha agent is not running on this host, -c names a different "
                            + "configuration, or this user lacks permission; start the agent, or run this "
                            + "command as root";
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

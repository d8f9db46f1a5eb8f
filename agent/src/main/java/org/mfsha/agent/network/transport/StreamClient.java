package org.mfsha.agent.network.transport;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.security.SecureRandom;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.node.workers.Workers;

/** Sends requests to other agents over TCP, with one connection per request. Thread-safe. */
public final class StreamClient implements AutoCloseable {
    private final Handshake handshake;
    private final StreamLimits limits;
    private final ScheduledThreadPoolExecutor timer = Workers.scheduler("mfsha-request-deadlines");

    /** @param self this node's name */
    public StreamClient(String self, KeyRing keys, StreamLimits limits) {
        this.handshake = new Handshake(keys, self, new SecureRandom());
        this.limits = limits;
    }

    /**
     * Sends a request and returns the reply as a stream, which the caller must close.
     *
     * @param server the name of the target node
     * @param link the link to that node
     * @param request the name of the request, at most 128 characters
     * @param body the request body, at most {@link StreamServer#MAX_BODY_BYTES} bytes
     * @return the reply, which is complete once the end of the stream is reached. Reading throws
     *     {@link RemoteException} if the other agent could not execute the request, {@link SocketTimeoutException} on a
     *     timeout, and IOException if the connection is lost
     * @throws IOException if the other agent is unreachable or has a different cluster key
     */
    public InputStream request(String server, Link link, String request, byte[] body) throws IOException {
        if (body.length > StreamServer.MAX_BODY_BYTES || request.length() > EncryptedChannel.MAX_REQUEST_CHARS) {
            throw new IllegalArgumentException("request " + request + " with " + body.length + " bytes is too long");
        }
        Socket socket = new Socket();
        SocketTimeout timeout = new SocketTimeout(socket, limits.handshakeTimeout(), timer);
        try {
            socket.setTcpNoDelay(true);
            // Bind explicitly: the server reserves connection slots for node addresses, and the kernel might pick
            // another source address.
            socket.bind(new InetSocketAddress(link.local().getAddress(), 0));
            socket.connect(
                    link.remote(), Math.toIntExact(limits.handshakeTimeout().toMillis()));
            EncryptedChannel channel = handshake.connect(socket, server, timeout);
            timeout.setTimeouts(limits.idleTimeout(), limits.requestTimeout());
            channel.write(RecordType.REQUEST, request, EncryptedChannel.MAX_REQUEST_CHARS);
            RecordOutput out = new RecordOutput(channel);
            out.write(body);
            out.flush();
            channel.write(RecordType.END, new byte[0], 0, 0);
            channel.flush();
            return new ReplyStream(
                    new RecordInput(channel, Long.MAX_VALUE),
                    timeout,
                    "could not read the reply of " + server + " to request " + request);
        } catch (IOException e) {
            timeout.close();
            throw withContext(
                    e, timeout, "could not send request " + request + " to " + server + " at " + link.remote());
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }

    private static IOException withContext(IOException e, SocketTimeout timeout, String context) {
        if (e instanceof RemoteException) {
            return e;
        }
        // The message includes the duration, which shows whether a timeout of the other agent may have closed the
        // connection. It has only whole seconds, so that callers can still recognize and suppress repeated messages.
        long seconds = timeout.elapsedMillis() / 1_000;
        IOException wrapped = timeout.expired()
                ? new SocketTimeoutException(context + ": timed out")
                : new IOException(context + (seconds > 0 ? " after " + seconds + " s: " : ": ") + e.getMessage());
        wrapped.initCause(e);
        return wrapped;
    }

    private static final class ReplyStream extends FilterInputStream {
        private final SocketTimeout timeout;
        private final String context;

        ReplyStream(InputStream in, SocketTimeout timeout, String context) {
            super(in);
            this.timeout = timeout;
            this.context = context;
        }

        @Override
        public int read() throws IOException {
            try {
                return in.read();
            } catch (IOException e) {
                throw withContext(e, timeout, context);
            }
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            try {
                return in.read(target, offset, length);
            } catch (IOException e) {
                throw withContext(e, timeout, context);
            }
        }

        @Override
        public void close() {
            timeout.close();
        }
    }
}

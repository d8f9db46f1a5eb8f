package org.mfsha.agent.network.transport;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.mfsha.agent.network.crypto.DropReason;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Serves requests from other agents over TCP. Each connection runs on its own virtual thread. The listening socket is
 * reopened if it fails. Thread-safe.
 */
public final class StreamServer implements AutoCloseable {
    /** The maximum size of a request body. It must be large enough for the MooseFS configuration. */
    public static final int MAX_BODY_BYTES = 12 << 20;

    private static final System.Logger LOG = System.getLogger(StreamServer.class.getName());
    private static final int BACKLOG = 32;
    private static final long WARNING_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    private final InetSocketAddress local;
    private final Handshake handshake;
    private final StreamHandler handler;
    private final StreamLimits limits;
    private final Predicate<InetAddress> isNode;
    private final ConnectionQuota quota;
    private final Semaphore requestPermits;
    private final RejectedPeers rejectedPeers = new RejectedPeers();
    private final AtomicLong refused = new AtomicLong();
    private final AtomicLong lastTimeoutWarning = new AtomicLong(System.nanoTime() - WARNING_INTERVAL_NANOS);
    private final Set<Socket> connections = ConcurrentHashMap.newKeySet();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final ScheduledThreadPoolExecutor timer;
    private final Thread acceptor;
    private volatile String lastFailure = "";
    private volatile Optional<ServerSocket> listening = Optional.empty();

    /**
     * Creates the server and starts listening.
     *
     * @param self this node's name; the handshake fails if a client names another node
     * @param isNode tests whether an address currently belongs to a cluster node; such addresses have their own
     *     connection quota
     */
    public StreamServer(
            InetSocketAddress local,
            String self,
            KeyRing keys,
            StreamLimits limits,
            Predicate<InetAddress> isNode,
            StreamHandler handler) {
        this.local = local;
        this.handshake = new Handshake(keys, self, new SecureRandom());
        this.handler = handler;
        this.limits = limits;
        this.isNode = isNode;
        this.quota = new ConnectionQuota(limits.maxUnauthenticated(), isNode);
        this.requestPermits = new Semaphore(limits.maxConnections());
        this.timer = Workers.scheduler("mfsha-stream-deadlines");
        this.acceptor = Workers.unstarted("mfsha-streams", this::run);
        acceptor.start();
    }

    /**
     * Returns the number of connections that were refused because of a connection limit, a handshake timeout or failed
     * authentication.
     */
    public long refused() {
        return refused.get();
    }

    /**
     * Returns up to 64 addresses outside the cluster whose connections were not authenticated. Node addresses are
     * omitted, because a node's connection can break during the handshake for harmless reasons.
     */
    public List<RejectedPeer> rejectedPeers() {
        return rejectedPeers.list();
    }

    /** Returns the port on which the server listens; empty while it is not listening. */
    public Optional<Integer> port() {
        return listening.map(ServerSocket::getLocalPort);
    }

    /** Stops listening, closes all open connections, and waits up to one second for the accepting thread to exit. */
    @Override
    public void close() {
        closed.countDown();
        listening.ifPresent(StreamServer::closeQuietly);
        connections.forEach(StreamServer::closeQuietly);
        timer.shutdownNow();
        try {
            acceptor.join(Duration.ofSeconds(1));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        Backoff backoff = new Backoff(closed);
        while (closed.getCount() > 0) {
            try (ServerSocket opened = new ServerSocket()) {
                opened.setReuseAddress(true);
                opened.bind(local, BACKLOG);
                listening = Optional.of(opened);
                backoff.reset();
                while (closed.getCount() > 0) {
                    admit(opened.accept());
                }
            } catch (IOException e) {
                if (closed.getCount() > 0 && backoff.isFirstFailure()) {
                    LOG.log(
                            System.Logger.Level.WARNING,
                            "could not listen on TCP address " + local + ": " + e + "; retrying");
                }
            }
            listening = Optional.empty();
            backoff.await();
        }
    }

    private void admit(Socket socket) {
        if (!quota.tryAcquire(socket.getInetAddress())) {
            refuse(socket);
            closeQuietly(socket);
            return;
        }
        connections.add(socket);
        Workers.startVirtual("mfsha-stream", () -> serve(socket));
    }

    private void serve(Socket socket) {
        try (SocketTimeout timeout = new SocketTimeout(socket, limits.handshakeTimeout(), timer)) {
            Optional<EncryptedChannel> channel = authenticate(socket, timeout);
            try {
                if (channel.isPresent()) {
                    handleWithinLimit(channel.get(), timeout);
                }
            } finally {
                if (timeout.expired()) {
                    warnAboutTimeout(socket.getInetAddress(), channel.isPresent() ? "request" : "handshake", timeout);
                }
            }
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, () -> "could not serve the request on " + socket + ": " + e);
        } finally {
            connections.remove(socket);
        }
    }

    /**
     * Logs that a connection from a node has timed out, because that node itself sees only a closed connection. The log
     * messages are rate-limited, because an unauthenticated sender can cause them.
     */
    private void warnAboutTimeout(InetAddress peer, String step, SocketTimeout timeout) {
        long now = System.nanoTime();
        long last = lastTimeoutWarning.get();
        if (isNode.test(peer) && now - last >= WARNING_INTERVAL_NANOS && lastTimeoutWarning.compareAndSet(last, now)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "closed a connection from " + peer.getHostAddress() + ": the " + step + " timed out after "
                            + timeout.elapsedMillis() + " ms; check the network, and the load of both hosts");
        }
    }

    private Optional<EncryptedChannel> authenticate(Socket socket, SocketTimeout timeout) {
        try {
            socket.setTcpNoDelay(true);
            return Optional.of(handshake.accept(socket, timeout));
        } catch (IOException e) {
            refuse(socket);
            LOG.log(System.Logger.Level.DEBUG, () -> "handshake failed on " + socket + ": " + e);
            return Optional.empty();
        } finally {
            quota.release(socket.getInetAddress());
        }
    }

    private void refuse(Socket socket) {
        refused.incrementAndGet();
        if (!isNode.test(socket.getInetAddress())) {
            rejectedPeers.add(socket.getInetAddress(), DropReason.UNDECRYPTABLE, System.nanoTime());
        }
    }

    private void handleWithinLimit(EncryptedChannel channel, SocketTimeout timeout) throws IOException {
        if (!requestPermits.tryAcquire()) {
            refused.incrementAndGet();
            channel.read(); // the name of the request
            sendError(channel, "too many concurrent requests", new RecordInput(channel, MAX_BODY_BYTES));
            return;
        }
        try {
            timeout.setTimeouts(limits.idleTimeout(), limits.requestTimeout());
            handleRequest(channel);
        } finally {
            requestPermits.release();
        }
    }

    private void handleRequest(EncryptedChannel channel) throws IOException {
        EncryptedChannel.Content request = channel.read();
        if (request.type() != RecordType.REQUEST) {
            throw new IOException("expected a REQUEST record, but received " + request.type());
        }
        RecordOutput response = new RecordOutput(channel);
        RecordInput body = new RecordInput(channel, MAX_BODY_BYTES);
        try {
            handler.handle(request.text(), body, response);
            // Consume the rest of the request. Closing a socket with any unread data, even just the END record, sends a
            // reset, which discards the reply in transit.
            body.transferTo(OutputStream.nullOutputStream());
            response.flush();
            channel.write(RecordType.END, new byte[0], 0, 0);
        } catch (IOException | RuntimeException e) {
            // Report every failure to the client, instead of letting it terminate the thread unnoticed.
            String failure = request.text() + ": " + e;
            boolean repeated = failure.equals(lastFailure); // A failure may repeat many times per second.
            lastFailure = failure;
            // An I/O error is a refusal, which the requester reports, or a requester that has gone.
            var level = repeated ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING;
            String message = "could not handle request " + request.text() + " from another agent";
            if (e instanceof IOException) {
                LOG.log(level, "{0}: {1}", message, Failures.message(e));
            } else {
                LOG.log(level, message, e);
            }
            sendError(channel, Failures.message(e), body);
        }
        channel.flush();
    }

    /**
     * Sends an error, and then reads the rest of the request. Otherwise a client that is still sending would get a
     * connection reset instead of the error.
     */
    private static void sendError(EncryptedChannel channel, String message, RecordInput body) throws IOException {
        channel.write(RecordType.ERROR, message, EncryptedChannel.MAX_ERROR_CHARS);
        channel.flush();
        body.transferTo(OutputStream.nullOutputStream());
    }

    private static void closeQuietly(AutoCloseable closeable) {
        try {
            closeable.close();
        } catch (Exception e) {
            LOG.log(System.Logger.Level.DEBUG, () -> "could not close a socket: " + e);
        }
    }
}

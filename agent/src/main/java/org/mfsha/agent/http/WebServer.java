package org.mfsha.agent.http;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.mfsha.agent.config.Addresses;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.HttpConfig;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.transport.Places;
import org.mfsha.linux.ProcessProtection;

/**
 * Serves HTTP in threads of ordinary priority, one request for each connection. Thread-safe.
 *
 * <p>It does not use the JDK's server, which has one connection limit for all peers, so that any peer could block the health checks.
 * Here each source address has a quota from the moment of the accept, and the nodes have theirs to themselves.
 */
public final class WebServer implements AutoCloseable {
    private static final Logger LOG = System.getLogger(WebServer.class.getName());
    private static final int BACKLOG = 64;
    private static final int THREAD_REST_SECONDS = 10;
    private static final int LOOK_SECONDS = 2;
    /** Browsers leave it out of a page's origin. */
    private static final int USUAL_PORT = 80;
    /** Concurrent connections of each node, and of all other peers together; one of those gets a quarter. */
    private static final int PLACES = 64;

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);

    private final HttpConfig config;
    private final Supplier<Snapshot> source;
    private final StatusHistory statusHistory = new StatusHistory();
    private final Supplier<Optional<Snapshot>> latest;
    private final ScheduledExecutorService looker = Executors.newSingleThreadScheduledExecutor(
            task -> Thread.ofPlatform().daemon().name("http-looker").unstarted(task));
    private final ScheduledThreadPoolExecutor timeouts = new ScheduledThreadPoolExecutor(
            1, task -> Thread.ofPlatform().daemon().name("http-timeouts").unstarted(task));
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Places places = new Places(PLACES, this::isNode);
    private final Set<Socket> admitted = new HashSet<>();
    private final Set<Socket> idle = new LinkedHashSet<>(); // oldest first
    private volatile Routes routes;
    private volatile ClusterConfig cluster;
    private volatile Optional<ServerSocket> listening = Optional.empty();
    private volatile List<String> problems = List.of();

    /**
     * Does nothing before {@link #start}.
     *
     * @param source looks at everything that is told; only one thread calls it, a few times a second at most
     */
    public WebServer(Config config, Supplier<Snapshot> source) {
        this.config = config.http();
        this.source = source;
        timeouts.setRemoveOnCancelPolicy(true);
        this.latest = new Latest(source::get, looker, System::nanoTime)::get;
        this.routes = routes(config);
        this.cluster = config.cluster();
    }

    /** The cluster has other nodes from now on. */
    public void reach(Config changed) {
        routes = routes(changed);
        cluster = changed.cluster();
    }

    private boolean isNode(InetAddress address) {
        return cluster.hasNodeAt(address);
    }

    private Routes routes(Config config) {
        Map<String, String> agents = config.cluster().nodes().stream()
                .collect(Collectors.toUnmodifiableMap(
                        Node::name, node -> origin(node.addresses().primary())));
        Set<String> origins = config.cluster().nodes().stream()
                .flatMap(node -> node.addresses().all().stream())
                .map(this::origin)
                .collect(Collectors.toCollection(HashSet::new));
        config.address().ifPresent(shared -> origins.add(origin(shared.address())));
        return new Routes(
                latest,
                new Overview(statusHistory, config.timing().leaseMillis(), agents),
                new AllowedOrigins(origins));
    }

    /** As a browser writes it. The port is taken to be the same everywhere: the file may be, on every node. */
    private String origin(InetAddress address) {
        return "http://" + host(address) + (config.port() == USUAL_PORT ? "" : ":" + config.port());
    }

    private static String host(InetAddress address) {
        return address instanceof Inet6Address ? "[" + Addresses.text(address) + "]" : Addresses.text(address);
    }

    /** Begins, unless it is switched off. A port that is taken is tried again every second. */
    public void start() {
        if (config.isOn()) {
            var _ = looker.scheduleWithFixedDelay(this::remember, 0, LOOK_SECONDS, TimeUnit.SECONDS);
            Thread.ofPlatform().daemon().name("http-accept").start(this::listen);
        }
    }

    /** What somebody should look at. */
    public List<String> problems() {
        return problems;
    }

    /** Where it listens; empty while it does not. */
    Optional<InetSocketAddress> address() {
        return listening.map(server -> (InetSocketAddress) server.getLocalSocketAddress());
    }

    private void remember() {
        try {
            statusHistory.add(source.get());
        } catch (RuntimeException e) {
            LOG.log(Level.ERROR, "cannot look at the cluster", e); // It would never be tried again otherwise.
        }
    }

    /** All threads of the server come from this one, and have its priority. */
    private void listen() {
        ProcessProtection.ordinaryPriorityOfThread()
                .ifPresent(refused -> LOG.log(Level.WARNING, "HTTP has the agent''s own priority: {0}", refused));
        var address = new InetSocketAddress(config.address(), config.port());
        try {
            do {
                try {
                    listen(address);
                } catch (IOException e) {
                    problems = List.of("nothing is told over HTTP, because "
                            + host(config.address()) + ":" + config.port() + " cannot be had ("
                            + e.getMessage() + "): free it, or set another HTTP_PORT and restart this node's agent");
                }
            } while (!closed.await(1, TimeUnit.SECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void listen(InetSocketAddress address) throws IOException {
        try (ServerSocket server = bind(address);
                ExecutorService workers = new ThreadPoolExecutor(
                        0,
                        Integer.MAX_VALUE, // As many as connections.
                        THREAD_REST_SECONDS,
                        TimeUnit.SECONDS,
                        new SynchronousQueue<>(),
                        task -> Thread.ofPlatform().daemon().name("http").unstarted(task))) {
            problems = List.of();
            listening = Optional.of(server);
            while (closed.getCount() > 0) {
                Socket socket = server.accept();
                if (admit(socket)) {
                    workers.execute(() -> serve(socket));
                } else {
                    socket.close();
                }
            }
        } finally {
            listening = Optional.empty();
        }
    }

    /** If there is no room, a connection that has not sent its request makes way: one of the same peer, or else of any but a node. */
    private synchronized boolean admit(Socket socket) throws IOException {
        InetAddress source = socket.getInetAddress();
        if (!places.enter(source)) {
            Optional<Socket> victim = idle.stream()
                    .filter(other -> other.getInetAddress().equals(source))
                    .findFirst()
                    .or(() -> idle.stream()
                            .filter(other -> !isNode(other.getInetAddress()))
                            .findFirst());
            if (victim.isPresent()) {
                release(victim.get());
                victim.get().close();
            }
            if (!places.enter(source)) {
                return false;
            }
        }
        admitted.add(socket);
        idle.add(socket);
        return true;
    }

    private synchronized void noLongerIdle(Socket socket) {
        idle.remove(socket);
    }

    private synchronized void release(Socket socket) {
        idle.remove(socket);
        if (admitted.remove(socket)) {
            places.leave(socket.getInetAddress());
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            Future<?> timeout = closeAfter(socket, REQUEST_TIMEOUT);
            try {
                List<String> head = HttpConnection.readHead(socket.getInputStream());
                noLongerIdle(socket);
                timeout.cancel(false);
                timeout = closeAfter(socket, RESPONSE_TIMEOUT);
                socket.getOutputStream()
                        .write(HttpConnection.respond(
                                head, (InetSocketAddress) socket.getLocalSocketAddress(), routes));
            } finally {
                timeout.cancel(false);
            }
        } catch (IOException | RuntimeException e) {
            // No unauthenticated peer may fill the log, or end the agent with an uncaught exception.
            LOG.log(Level.DEBUG, "HTTP connection from {0} failed: {1}", socket.getInetAddress(), e);
        } finally {
            release(socket);
        }
    }

    private Future<?> closeAfter(Socket socket, Duration timeout) {
        return timeouts.schedule(
                () -> {
                    socket.close();
                    return null;
                },
                timeout.toMillis(),
                TimeUnit.MILLISECONDS);
    }

    /** On a socket for IPv6, Java would take 0.0.0.0 for all IPv6 addresses too, and those are often public. */
    private static ServerSocket bind(InetSocketAddress address) throws IOException {
        ServerSocketChannel channel;
        try {
            channel = ServerSocketChannel.open(
                    address.getAddress() instanceof Inet4Address
                            ? StandardProtocolFamily.INET
                            : StandardProtocolFamily.INET6);
        } catch (UnsupportedOperationException e) {
            throw new IOException("this host has no IPv6", e);
        }
        try {
            return channel.bind(address, BACKLOG).socket();
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** Stops to answer. */
    @Override
    public void close() {
        closed.countDown();
        try {
            Optional<ServerSocket> server = listening;
            if (server.isPresent()) {
                server.get().close();
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "Failed to close the HTTP listener: {0}", e.getMessage());
        }
        timeouts.shutdown();
        looker.shutdownNow();
    }
}

package org.mfsha.agent.monitoring.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.mfsha.agent.network.transport.ConnectionQuota;
import org.mfsha.core.election.Coordinator;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.ListenAddresses;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Timeouts;
import org.mfsha.node.workers.Workers;

/**
 * Serves HTTP on threads with normal scheduling priority, one request per connection. Thread-safe.
 *
 * <p>The JDK's HTTP server is not used because it has a single connection limit for all peers, so any peer could block
 * the health checks. This server applies a quota per source address as soon as it accepts a connection, and reserves a
 * separate quota for each cluster node.
 */
public final class WebServer implements AutoCloseable {
    private static final Logger LOG = System.getLogger(WebServer.class.getName());
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /** These threads answer the health checks while the host refuses new threads. */
    private static final int PERMANENT_THREADS = 2;

    private static final int THREAD_KEEP_ALIVE_SECONDS = 10;
    private static final int HISTORY_INTERVAL_SECONDS = 2;
    /** Browsers omit this port from a page's origin. */
    private static final int DEFAULT_HTTP_PORT = 80;
    /**
     * The maximum number of concurrent connections for each node, and for all other peers combined. A single other peer
     * may use a quarter of it.
     */
    private static final int MAX_CONNECTIONS = 64;

    private static final Duration SNAPSHOT_TIMEOUT = Timeouts.longerInTests(Duration.ofSeconds(2));
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);

    private final ListenAddresses listen;
    private final int port;
    private final Supplier<Snapshot> source;
    private final StatusHistory statusHistory = new StatusHistory();
    private final Supplier<Optional<Snapshot>> snapshots;
    private final ScheduledExecutorService collector = Workers.scheduler("http-collector");
    private final ScheduledThreadPoolExecutor timeouts = Workers.scheduler("http-timeouts");
    private final CountDownLatch closed = new CountDownLatch(1);
    private final ConnectionQuota quota = new ConnectionQuota(MAX_CONNECTIONS, this::isNode);

    @GuardedBy("this")
    private final Set<Socket> admitted = new HashSet<>();

    @GuardedBy("this")
    private final Set<Socket> idle = new LinkedHashSet<>(); // oldest first

    private volatile Routes routes;
    private volatile ClusterConfig cluster;
    private volatile List<InetAddress> implied;
    private volatile Optional<HttpListeners> listeners = Optional.empty();
    private volatile boolean listening;
    private volatile Optional<Coordinator.LeaderStage> stage = Optional.empty();
    private volatile List<Problem> problems = List.of();

    /**
     * Creates the server, which does not listen until {@link #start} is called.
     *
     * @param source collects a snapshot; called from a single thread, at most a few times per second
     */
    public WebServer(Config config, Supplier<Snapshot> source) {
        this.listen = config.value(Key.HTTP_LISTEN);
        this.port = config.value(Key.HTTP_PORT).intValue();
        this.source = source;
        this.snapshots = new SnapshotCache(source::get, collector, System::nanoTime, SNAPSHOT_TIMEOUT)::get;
        this.routes = routes(config);
        this.cluster = config.cluster();
        this.implied = listen.implied(config);
    }

    /** Updates the addresses, allowed origins, agent URLs and connection quotas after a membership change. */
    public void reconfigure(Config changed) {
        routes = routes(changed);
        cluster = changed.cluster();
        implied = listen.implied(changed);
    }

    /** Makes a new leader listen at the virtual IP without a delay. Called by one thread, and never blocks. */
    public void observe(Coordinator.View view) {
        if (!view.leading().equals(stage)) {
            stage = view.leading();
            listeners.ifPresent(HttpListeners::wake);
        }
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
        config.virtualIps().forEach(virtualIp -> origins.add(origin(virtualIp.address())));
        return new Routes(
                snapshots,
                new Overview(statusHistory, config.value(Key.LEASE_MILLIS), agents),
                new AllowedOrigins(origins));
    }

    /**
     * Returns the origin of an address as a browser formats it. Assumes that all nodes use the same HTTP port, as they
     * do if they share one configuration.
     */
    private String origin(InetAddress address) {
        return "http://" + host(address) + (port == DEFAULT_HTTP_PORT ? "" : ":" + port);
    }

    private static String host(InetAddress address) {
        return address instanceof Inet6Address ? "[" + Addresses.format(address) + "]" : Addresses.format(address);
    }

    /** Starts the server unless HTTP is disabled. If the port is in use, binding is retried every second. */
    public void start() {
        if (port != 0) {
            var _ = collector.scheduleWithFixedDelay(
                    this::recordHistory, 0, HISTORY_INTERVAL_SECONDS, TimeUnit.SECONDS);
            Workers.startOptional("http-accept", Workers.Priority.NORMAL, this::listen);
        }
    }

    /** Returns the problems to report in the cluster status. */
    public List<Problem> problems() {
        return problems;
    }

    /** Returns whether the server listens at any address. */
    boolean isListening() {
        return listening;
    }

    private void recordHistory() {
        try {
            statusHistory.add(source.get());
        } catch (RuntimeException e) {
            // The exception is not rethrown, because that would cancel the periodic task.
            LOG.log(Level.ERROR, "could not collect the cluster status for the status page charts", e);
        }
    }

    /** Runs the accept thread. The worker threads are created from this thread and inherit its scheduling priority. */
    private void listen() {
        try {
            do {
                try {
                    accept();
                } catch (IOException e) {
                    problems = unavailable("accept connections on port " + port + " (" + e.getMessage() + ")");
                }
            } while (!closed.await(RETRY_INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void accept() throws IOException {
        try (var workers = new ThreadPoolExecutor(
                        PERMANENT_THREADS,
                        Integer.MAX_VALUE, // One thread per connection.
                        THREAD_KEEP_ALIVE_SECONDS,
                        TimeUnit.SECONDS,
                        new SynchronousQueue<>(),
                        Workers.factory("http", Workers.Priority.INHERITED));
                var sockets = new HttpListeners(port)) {
            workers.prestartAllCoreThreads();
            listeners = Optional.of(sockets);
            while (closed.getCount() > 0) {
                bind(sockets);
                for (Socket socket : sockets.accept(RETRY_INTERVAL)) {
                    if (admit(socket)) {
                        dispatch(socket, workers);
                    } else {
                        socket.close();
                    }
                }
            }
        } finally {
            listeners = Optional.empty();
            listening = false;
        }
    }

    private void bind(HttpListeners sockets) throws IOException {
        String errors = sockets.update(listen.explicit(), implied).entrySet().stream()
                .map(error -> host(error.getKey()) + ":" + port + " (" + error.getValue() + ")")
                .collect(Collectors.joining(", "));
        problems = errors.isEmpty() ? List.of() : unavailable("listen on " + errors);
        listening = sockets.isListening();
    }

    private static List<Problem> unavailable(String action) {
        return List.of(ProblemId.HTTP_UNAVAILABLE.local(
                "the HTTP server could not " + action,
                "free the port, or change HTTP_LISTEN or HTTP_PORT and restart the agent"));
    }

    /** Closes the connection if all threads are busy, and the host refuses a further one. */
    private void dispatch(Socket socket, Executor workers) throws IOException {
        try {
            workers.execute(() -> serve(socket));
        } catch (OutOfMemoryError e) {
            LOG.log(Level.DEBUG, "no thread for the HTTP connection from {0}: {1}", socket.getInetAddress(), e);
            release(socket);
            socket.close();
        }
    }

    /**
     * Admits a connection if the quota allows it. If the quota is exhausted, first evicts a connection that has not
     * sent its request yet: one from the same peer, or else one from any peer that is not a cluster node.
     */
    private synchronized boolean admit(Socket socket) throws IOException {
        InetAddress source = socket.getInetAddress();
        if (!quota.tryAcquire(source)) {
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
            if (!quota.tryAcquire(source)) {
                return false;
            }
        }
        admitted.add(socket);
        idle.add(socket);
        return true;
    }

    private synchronized void markActive(Socket socket) {
        idle.remove(socket);
    }

    private synchronized void release(Socket socket) {
        idle.remove(socket);
        if (admitted.remove(socket)) {
            quota.release(socket.getInetAddress());
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            Future<?> timeout = closeAfter(socket, REQUEST_TIMEOUT);
            try {
                List<String> head = HttpConnection.readHead(socket.getInputStream());
                markActive(socket);
                timeout.cancel(false);
                timeout = closeAfter(socket, RESPONSE_TIMEOUT);
                socket.getOutputStream()
                        .write(HttpConnection.respond(
                                head, (InetSocketAddress) socket.getLocalSocketAddress(), routes));
            } finally {
                timeout.cancel(false);
            }
        } catch (IOException | RuntimeException e) {
            // An unauthenticated peer must not be able to flood the log or terminate the agent with an uncaught
            // exception.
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

    /** Stops the server. */
    @Override
    public void close() {
        closed.countDown();
        listeners.ifPresent(HttpListeners::wake);
        timeouts.shutdown();
        collector.shutdownNow();
    }
}

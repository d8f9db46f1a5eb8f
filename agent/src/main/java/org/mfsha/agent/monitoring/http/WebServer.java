package org.mfsha.agent.monitoring.http;

import io.netty.channel.ManualIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.mfsha.core.election.Coordinator;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.ListenAddresses;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Workers;

/**
 * Serves HTTP with Netty, one request per connection. A single thread with normal scheduling priority handles all
 * connections without blocking, so no client and no new address needs a further thread. Thread-safe.
 */
public final class WebServer implements AutoCloseable {
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /** Browsers omit this port from a page's origin. */
    private static final int DEFAULT_HTTP_PORT = 80;

    /** The kernel would otherwise keep megabytes for each client that does not read, even after the close. */
    private static final int SEND_BUFFER_BYTES = 64 * 1024;

    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofSeconds(2);

    static {
        // Netty would search for a hardware address to name its connections, and load the flight recorder.
        System.setProperty("io.netty.machineId", "00:00:00:00:00:00");
        System.setProperty("io.netty.jfr.enabled", "false");
    }

    private final ListenAddresses listen;
    private final int port;
    private final SnapshotCache snapshots;
    private final ScheduledExecutorService collector = Workers.scheduler("http-collector");
    private final AtomicBoolean addressesChanged = new AtomicBoolean();

    private volatile boolean closed;
    private volatile Routes routes;
    private volatile ClusterConfig cluster;
    private volatile List<InetAddress> implied;
    private volatile Optional<ManualIoEventLoop> running = Optional.empty();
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
        this.snapshots = new SnapshotCache(source, collector, System::nanoTime, SNAPSHOT_TIMEOUT);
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
            addressesChanged.set(true);
            running.ifPresent(ManualIoEventLoop::wakeup);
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
        return new Routes(new Overview(agents), new AllowedOrigins(origins));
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
            Workers.startOptional("http", Workers.Priority.NORMAL, this::serve);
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

    /** Runs the event loop until the server is closed. */
    private void serve() {
        var loop = new ManualIoEventLoop(Thread.currentThread(), NioIoHandler.newFactory());
        try {
            var table = new ConnectionTable(this::isNode);
            var listeners = new HttpListeners(port, loop, connection -> accept(connection, table));
            var _ = loop.scheduleWithFixedDelay(
                    () -> addressesChanged.set(true), 0, RETRY_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            running = Optional.of(loop);
            while (!closed) {
                if (addressesChanged.getAndSet(false)) {
                    bind(listeners);
                }
                loop.run(RETRY_INTERVAL.toNanos());
            }
        } finally {
            running = Optional.empty();
            listening = false;
            var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            loop.runNow(); // Closes all sockets.
        }
    }

    private void bind(HttpListeners listeners) {
        String errors = listeners.update(listen.explicit(), implied).entrySet().stream()
                .map(error -> host(error.getKey()) + ":" + port + " (" + error.getValue() + ")")
                .collect(Collectors.joining(", "));
        problems = errors.isEmpty()
                ? List.of()
                : List.of(ProblemId.HTTP_UNAVAILABLE.local(
                        "the HTTP server could not listen on " + errors,
                        "free the port, or change HTTP_LISTEN or HTTP_PORT and restart the agent"));
        listening = listeners.isListening();
    }

    private void accept(SocketChannel connection, ConnectionTable table) {
        if (table.admit(connection, connection.remoteAddress().getAddress())) {
            connection.config().setSendBufferSize(SEND_BUFFER_BYTES);
            HttpExchange.start(connection, connection.localAddress(), table, this::respond);
        } else {
            var _ = connection.close();
        }
    }

    private CompletableFuture<Response> respond(Request request, Executor loop) {
        return snapshots.get().thenApplyAsync(snapshot -> routes.handle(request, snapshot), loop);
    }

    /** Stops the server. */
    @Override
    public void close() {
        closed = true;
        running.ifPresent(ManualIoEventLoop::wakeup);
        collector.shutdownNow();
    }
}

package org.mfsha.agent.http;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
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
 * Answers HTTP with the JDK's own server, in threads of ordinary priority: the agent's others come first. Connections, and
 * time and size of requests, are bounded. Thread-safe.
 */
public final class WebServer implements AutoCloseable {
    private static final Logger LOG = System.getLogger(WebServer.class.getName());
    private static final int BACKLOG = 64;
    private static final int THREAD_REST_SECONDS = 10;
    private static final int LOOK_SECONDS = 2;
    /** ::ffff:0.0.0.0 (RFC 4291, 2.5.5.2): a socket of IPv6 that is bound there takes connections of IPv4 only. */
    private static final String ANY_IPV4 = "00000000000000000000ffff00000000";

    /** Browsers leave it out of a page's origin. */
    private static final int USUAL_PORT = 80;
    /** For answers that are being written: whoever does not read them takes a place for a minute. */
    private static final int PLACES = 32;

    /** Read once by the JDK's server (sun.net.httpserver.ServerConfig): times in seconds, the clock's in ms, sizes in bytes. */
    private static final Map<String, String> LIMITS = Map.of(
            "jdk.httpserver.maxConnections", "64",
            "sun.net.httpserver.maxReqTime", "5",
            "sun.net.httpserver.maxRspTime", "60",
            "sun.net.httpserver.idleInterval", "20",
            "sun.net.httpserver.clockTick", "1000",
            "sun.net.httpserver.maxReqHeaders", "50",
            "sun.net.httpserver.maxReqHeaderSize", "16384",
            "sun.net.httpserver.drainAmount", "1024",
            "sun.net.httpserver.nodelay", "true");

    private final HttpConfig config;
    private final Supplier<Snapshot> source;
    private final StatusHistory statusHistory = new StatusHistory();
    private final Supplier<Optional<Snapshot>> latest;
    private final ScheduledExecutorService looker = Executors.newSingleThreadScheduledExecutor(
            task -> Thread.ofPlatform().daemon().name("http-looker").unstarted(task));
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Places places = new Places(PLACES, this::isNode);
    private volatile Routes routes;
    private volatile ClusterConfig cluster;
    private volatile Optional<HttpServer> listening = Optional.empty();
    private volatile List<String> problems = List.of();

    /**
     * Does nothing before {@link #start}.
     *
     * @param source looks at everything that is told; only one thread calls it, a few times a second at most
     */
    public WebServer(Config config, Supplier<Snapshot> source) {
        this.config = config.http();
        this.source = source;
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
            Thread.ofPlatform().daemon().name("http-start").start(this::listen);
        }
    }

    /** What somebody should look at. */
    public List<String> problems() {
        return problems;
    }

    /** Where it listens; empty while it does not. */
    Optional<InetSocketAddress> address() {
        return listening.map(HttpServer::getAddress);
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
        LIMITS.forEach(System::setProperty);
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
            } while (listening.isEmpty() && !closed.await(1, TimeUnit.SECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void listen(InetSocketAddress address) throws IOException {
        HttpServer server = HttpServer.create(probe(address), BACKLOG);
        server.createContext("/", this::answer);
        server.setExecutor(new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE, // As many as connections.
                THREAD_REST_SECONDS,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                task -> Thread.ofPlatform().daemon().name("http").unstarted(task)));
        server.start();
        problems = List.of();
        listening = Optional.of(server);
    }

    private void answer(HttpExchange exchange) throws IOException {
        InetAddress source = exchange.getRemoteAddress().getAddress();
        if (!places.enter(source)) {
            throw new IOException(
                    source + " reads too few of its answers"); // The server closes the connection, and tells nobody.
        }
        try {
            new HttpAdapter(routes).handle(exchange);
        } finally {
            places.leave(source);
        }
    }

    /**
     * The JDK's server leaves a socket open whenever it cannot bind it; so it is only made when it can.
     *
     * @return what to bind. Where there is IPv6 Java takes 0.0.0.0 for all its addresses too, and those are often public.
     */
    private static InetSocketAddress probe(InetSocketAddress address) throws IOException {
        try (ServerSocketChannel socket = ServerSocketChannel.open()) {
            socket.bind(address, 1);
            boolean widened = address.getAddress() instanceof Inet4Address
                    && ((InetSocketAddress) socket.getLocalAddress()).getAddress() instanceof Inet6Address;
            return widened
                    ? new InetSocketAddress(
                            Inet6Address.getByAddress(null, HexFormat.of().parseHex(ANY_IPV4), 0), address.getPort())
                    : address;
        } catch (UnsupportedAddressTypeException e) {
            throw new IOException("this host has no IPv6", e);
        }
    }

    /** Stops to answer. */
    @Override
    public void close() {
        closed.countDown();
        listening.ifPresent(server -> server.stop(0));
        looker.shutdownNow();
    }
}

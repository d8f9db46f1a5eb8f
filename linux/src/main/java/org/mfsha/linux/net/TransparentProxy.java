package org.mfsha.linux.net;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.POINTER;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.net.BindException;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.NetworkChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.linux.NativeFunction;

/**
 * Provides the sockets of the recovery proxy: an ordinary listener on the client port, and connections from the
 * clients' own addresses to mfsmaster's private port (ip(7), IP_TRANSPARENT). Between takeovers, the agent's
 * readiness checks use this class to listen on both ports, to learn whether the host's firewall admits clients.
 *
 * <p>Needs CAP_NET_ADMIN, CAP_NET_BIND_SERVICE, Linux 4.19, and the Java option
 * {@code --add-exports=java.base/sun.nio.ch=ALL-UNNAMED}. Thread-safe.
 */
public final class TransparentProxy implements AutoCloseable {
    /**
     * Exempts a socket from {@link Firewall.Rule#SUPPRESS_CLOSE}. It avoids the bits that Kubernetes and Calico use.
     */
    static final int VISIBLE_CLOSE_MARK = 0x24cd;

    /** The source port of {@link #connectAsAgent}. Only a privileged process can bind it. */
    public static final int AGENT_PORT = 511;

    /** The source port of the leader's segments for {@link #isFiltered}. */
    static final int FILTER_TEST_PORT = 510;

    /** The source port of a standby's queries to the leader's mfsmaster, which must not count as a client's. */
    public static final int QUERY_PORT = 509;

    private static final int BACKLOG = 4_096;

    /** The kernel completes a local handshake at once, unless a packet is dropped. */
    private static final Duration LOCAL_TIMEOUT = Duration.ofMillis(100);

    private static final int REHEARSAL_ATTEMPTS = 3;
    private static final NativeFunction SETSOCKOPT =
            NativeFunction.bind("setsockopt", INT, INT, INT, INT, POINTER, INT);
    private static final int SOL_IP = 0;
    private static final int IP_FREEBIND = 15;
    private static final int IP_TRANSPARENT = 19;
    private static final int SOL_SOCKET = 1;
    private static final int SO_MARK = 36;
    private static final int SOL_TCP = 6;
    private static final int TCP_DEFER_ACCEPT = 9;

    private final List<Inet4Address> addresses;
    private final Firewall.Ports ports;
    private final InetSocketAddress upstream;
    private final ProxyRouting routing;

    /** This object's latest listener on the client port. */
    @GuardedBy("this")
    private Optional<ServerSocketChannel> listener = Optional.empty();

    private volatile boolean reserved;

    @GuardedBy("this")
    private boolean bindFailed;

    /** @param addresses the virtual IPs, which need not be assigned. The private port is at the first one */
    public TransparentProxy(List<Inet4Address> addresses, Firewall.Ports ports) {
        this.addresses = List.copyOf(addresses);
        this.ports = ports;
        this.upstream = new InetSocketAddress(addresses.getFirst(), ports.privateClients());
        this.routing = new ProxyRouting(addresses.getFirst(), ports);
    }

    /** Fails if this host lacks the socket option or the nftables expression for the proxy. Changes nothing. */
    public static void check() throws IOException {
        Inet4Address any = Inet4Address.ofLiteral("0.0.0.0");
        bind(any, 0).close();
        Nft.check(new ProxyRouting(any, new Firewall.Ports(1, 2, 3, 4)).script());
    }

    /** Reserves both ports for a takeover until {@link #release}, and ends any test that uses them. */
    public synchronized void reserve() throws IOException {
        reserved = true;
        closeListener();
    }

    /** Returns whether a takeover or its recovery has reserved the ports. */
    public boolean isReserved() {
        return reserved;
    }

    /**
     * Opens the non-blocking {@link #listener}, and tests the path to the private port. Call {@link #reserve} first.
     *
     * @param clients source addresses for the test. One success is enough, because a single client may be banned
     * @throws IOException with the remedy, if the proxy cannot work
     */
    public synchronized void listen(List<InetAddress> clients) throws IOException {
        ServerSocketChannel channel = ServerSocketChannel.open(StandardProtocolFamily.INET);
        listener = Optional.of(channel);
        try {
            // Unlike IP_TRANSPARENT, this does not let the accepted sockets send while the address is on another host.
            setOption(channel, SOL_IP, IP_FREEBIND, 1);
            // A connection that is reset in the backlog would otherwise wait for its timeout.
            setOption(channel, SOL_SOCKET, SO_MARK, VISIBLE_CLOSE_MARK);
            setOption(channel, SOL_TCP, TCP_DEFER_ACCEPT, 1); // Like mfsmaster, ignore a mere handshake.
            // Accepted sockets inherit the option; without it they would keep mfsmaster from binding the port.
            channel.setOption(StandardSocketOptions.SO_REUSEADDR, true).configureBlocking(false);
            InetAddress local = addresses.size() > 1 ? Inet4Address.ofLiteral("0.0.0.0") : addresses.getFirst();
            bindFailed = true;
            channel.bind(new InetSocketAddress(local, ports.clients()), BACKLOG);
            bindFailed = false;
            exchangeWithRetries(clients);
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** Returns the listener that {@link #listen} has opened. */
    public synchronized ServerSocketChannel listener() {
        return listener.orElseThrow();
    }

    /** Closes the listener and ends the reservation. */
    public synchronized void release() throws IOException {
        reserved = false;
        bindFailed = false;
        closeListener();
    }

    @GuardedBy("this")
    private void closeListener() throws IOException {
        if (listener.isPresent()) {
            listener.get().close();
        }
    }

    /**
     * Listens on the client port at another address, for a test. A takeover closes the socket.
     *
     * @throws BindException if the port is reserved or in use
     */
    public synchronized ServerSocket listenForTest(InetAddress address) throws IOException {
        if (reserved) {
            throw new BindException("a takeover is in progress");
        }
        closeListener();
        ServerSocketChannel channel = ServerSocketChannel.open(StandardProtocolFamily.INET);
        try {
            listener = Optional.of(channel.bind(new InetSocketAddress(address, ports.clients())));
            return channel.socket();
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** Returns those of the client port and the private port that another program has bound. */
    public synchronized Set<Integer> portsInUse() throws IOException {
        Set<Integer> used = TcpConnections.listening(Set.of(ports.privateClients()), addresses.getFirst());
        if (bindFailed) { // mfsmaster would fail too, even if the other socket does not listen.
            used.add(ports.clients());
        } else if (listener.filter(ServerSocketChannel::isOpen).isEmpty()) {
            Set<Integer> clients = Set.of(ports.clients());
            used.addAll(
                    addresses.size() > 1
                            ? TcpConnections.listening(clients)
                            : TcpConnections.listening(clients, addresses.getFirst()));
        }
        return used;
    }

    /** Returns the address at which mfsmaster currently accepts clients: the private port or the client port. */
    public InetSocketAddress masterEndpoint() throws IOException {
        return reserved && isMasterPrivate() ? upstream : new InetSocketAddress(addresses.getFirst(), ports.clients());
    }

    /** Returns the number of connections that mfsmaster has yet to accept at the client port. */
    public int masterBacklog() throws IOException {
        return TcpConnections.backlog(new InetSocketAddress(addresses.getFirst(), ports.clients()));
    }

    private boolean isMasterPrivate() throws IOException {
        return !TcpConnections.listening(Set.of(upstream.getPort()), addresses.getFirst())
                .isEmpty();
    }

    /**
     * Exchanges data between a client's address and a temporary listener on the private port, as a recovery would, and
     * checks the source address that arrives. Does nothing while that port is reserved or in use.
     *
     * @throws IOException with the remedy, if the proxy would not work
     */
    public synchronized void rehearse(List<InetAddress> clients) throws IOException {
        if (!reserved && !isMasterPrivate()) {
            exchangeWithRetries(clients);
        }
    }

    private void exchangeWithRetries(List<InetAddress> clients) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                exchange(clients.get(attempt % clients.size()));
                return;
            } catch (IOException e) {
                if (attempt == REHEARSAL_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private void exchange(InetAddress client) throws IOException {
        routing.install();
        int millis = (int) LOCAL_TIMEOUT.toMillis();
        InetAddress arrived;
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.INET)) {
            setOption(server, SOL_IP, IP_TRANSPARENT, 1);
            server.bind(upstream).socket().setSoTimeout(millis);
            try (Socket proxy = connect(client, AGENT_PORT, upstream, LOCAL_TIMEOUT);
                    Socket master = server.socket().accept()) {
                arrived = master.getInetAddress();
                master.setSoLinger(true, 0);
                master.getOutputStream().write(0);
                proxy.setSoTimeout(millis);
                var _ = proxy.getInputStream().read();
            } catch (IOException e) {
                throw blocked(client, e);
            }
        }
        if (!arrived.equals(client)) {
            throw new IOException("a local connection from " + client.getHostAddress() + " arrives from "
                    + arrived.getHostAddress() + ". Add `oifname != lo` to the firewall rule that changes the address");
        }
    }

    private IOException blocked(InetAddress client, IOException cause) {
        return new IOException(
                "local connections from " + client.getHostAddress() + " to port " + upstream.getPort()
                        + " fail. Add the firewall rules `iifname lo accept` (input) and `oifname lo accept` (output)",
                cause);
    }

    /**
     * Tests the path from a client's address to the private port with a handshake, which the kernel answers even while
     * mfsmaster is busy. Passes if a failure has another cause than the path.
     *
     * @throws IOException with the remedy, if the path is blocked
     */
    public void probe(InetAddress client) throws IOException {
        routing.install();
        boolean overloaded = TcpConnections.isBacklogFull(upstream);
        try {
            connect(client, 0, upstream, LOCAL_TIMEOUT).close();
        } catch (IOException e) {
            boolean moved = e instanceof ConnectException && !isMasterPrivate();
            if (!overloaded && !moved && NetworkInterface.getByInetAddress(upstream.getAddress()) != null) {
                throw blocked(client, e);
            }
        }
    }

    /** Sends a SYN for a virtual IP to a standby on the same link, which then calls {@link #isFiltered}. */
    public static void sendFilterTest(InetAddress source, InetAddress standby, InetSocketAddress target)
            throws IOException {
        TcpTickle.sendSyn(new InetSocketAddress(source, FILTER_TEST_PORT), target, standby);
    }

    /**
     * Returns whether a recent {@link #sendFilterTest} for a port arrived, but did not pass this host's firewall. A
     * cloud's network does not deliver such a segment at all.
     */
    public boolean isFiltered(int port) throws IOException {
        return routing.isFiltered(port);
    }

    /** Accepts a waiting connection, as a non-blocking channel. */
    public Optional<SocketChannel> accept() throws IOException {
        SocketChannel channel = listener().accept();
        if (channel == null) {
            return Optional.empty();
        }
        try {
            setOption(channel, SOL_SOCKET, SO_MARK, 0);
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
            return Optional.of(channel);
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** Restores the routing rules and the nftables table, which a reload of the host's firewall may have deleted. */
    public void restoreRules() throws IOException {
        routing.install();
    }

    /** Starts a non-blocking connection to the private port from the client's address. */
    public SocketChannel connectAs(InetAddress client) throws IOException {
        SocketChannel channel = bind(client, 0);
        try {
            channel.configureBlocking(false);
            channel.connect(upstream);
            return channel;
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /**
     * Opens a blocking connection to mfsmaster from any address, for the agent's own requests. The {@link Firewall}
     * does not block it, and its replies wait for no standby.
     */
    public Socket connectAsAgent(InetAddress source, Duration timeout) throws IOException {
        routing.install();
        return connect(source, AGENT_PORT, masterEndpoint(), timeout);
    }

    private static Socket connect(InetAddress source, int port, InetSocketAddress target, Duration timeout)
            throws IOException {
        SocketChannel channel = bind(source, port);
        try {
            channel.setOption(StandardSocketOptions.SO_LINGER, 0); // The next connection may need the same port.
            channel.socket().connect(target, Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE));
            return channel.socket();
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    private static SocketChannel bind(InetAddress source, int port) throws IOException {
        SocketChannel channel = SocketChannel.open(StandardProtocolFamily.INET);
        try {
            setOption(channel, SOL_IP, IP_TRANSPARENT, 1);
            channel.setOption(StandardSocketOptions.SO_REUSEADDR, port != 0);
            return channel.setOption(StandardSocketOptions.TCP_NODELAY, true).bind(new InetSocketAddress(source, port));
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** Lets the client see the FIN or RST of this connection, which the firewall otherwise drops. */
    public static void makeCloseVisible(SocketChannel channel) throws IOException {
        setOption(channel, SOL_SOCKET, SO_MARK, VISIBLE_CLOSE_MARK);
    }

    /** Closes the listener, removes the rules, and prevents further tests. */
    @Override
    public synchronized void close() throws IOException {
        reserve();
        routing.remove();
    }

    private static void setOption(NetworkChannel channel, int level, int option, int value) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            SETSOCKOPT.call(descriptor(channel), level, option, arena.allocateFrom(INT, value), Integer.BYTES);
        }
    }

    /** Java has no public API for these socket options, nor for a channel's file descriptor. */
    private static int descriptor(NetworkChannel channel) throws IOException {
        try {
            return (int)
                    Class.forName("sun.nio.ch.SelChImpl").getMethod("getFDVal").invoke(channel);
        } catch (ReflectiveOperationException e) {
            throw new IOException("Java must be started with --add-exports=java.base/sun.nio.ch=ALL-UNNAMED", e);
        }
    }
}

package org.mfsha.linux.net;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.net.BindException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.NetworkChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.linux.Errno;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.NativeFunction;

/**
 * Intercepts new TCP connections to a local server, and connects to that server from the clients' own addresses
 * (Documentation/networking/tproxy.rst).
 *
 * <p>An nftables rule assigns incoming SYN segments to this object's listener. Packets are not rewritten, so the host's firewall
 * sees the server's port and no connection tracking is needed. The rule has no effect while the listener is closed: connections
 * then reach the server directly, even if this process has died.
 *
 * <p>Upstream connections use source ports 512 to 1023, which clients and NAT gateways do not choose, and a routing rule delivers
 * the server's packets for these ports locally. Connections from these ports and from 127.0.0.0/8 are not intercepted.
 *
 * <p>Needs CAP_NET_ADMIN, CAP_NET_BIND_SERVICE, Linux 4.19 with CONFIG_NFT_TPROXY and CONFIG_IP_MULTIPLE_TABLES, and the Java option
 * {@code --add-exports=java.base/sun.nio.ch=ALL-UNNAMED}. Not thread-safe.
 */
public final class TransparentProxy implements AutoCloseable {
    /** Exempts a socket from {@link Firewall.Rule#SUPPRESS_CLOSE}. It avoids the bits that Kubernetes and Calico use. */
    static final int VISIBLE_CLOSE_MARK = 0x24cd;

    /** The source port of {@link #connectAsAgent}. Only a privileged process can bind it. */
    static final int AGENT_PORT = 511;

    private static final int FIRST_PORT = 512;
    private static final int LAST_PORT = 1023;
    private static final int BACKLOG = 4_096;

    private static final NativeFunction SETSOCKOPT =
            NativeFunction.bind("setsockopt", INT, INT, INT, INT, POINTER, INT);
    private static final int SOL_IP = 0;
    private static final int IP_TRANSPARENT = 19;
    private static final int SOL_SOCKET = 1;
    private static final int SO_MARK = 36;

    private static final short RTM_NEWROUTE = 24;
    private static final short RTM_DELROUTE = 25;
    private static final short RTM_NEWRULE = 32;
    private static final short RTM_DELRULE = 33;
    private static final short REQUEST_ACK = 0x5;
    private static final short CREATE_EXCLUSIVE_ACK = 0x605;

    private final InetSocketAddress server;
    private final ServerSocketChannel listener;
    private int nextPort = FIRST_PORT;

    private TransparentProxy(InetSocketAddress server, ServerSocketChannel listener) {
        this.server = server;
        this.listener = listener;
    }

    /**
     * Starts to intercept connections. They wait in the listener's backlog until they are accepted.
     *
     * @param server an IPv4 address and port; the address need not be assigned yet
     * @param addresses all addresses at which clients reach the server; upstream connections always use {@code server}
     * @throws IOException if the kernel refuses any step; nothing is intercepted then
     */
    public static TransparentProxy open(InetSocketAddress server, List<Inet4Address> addresses) throws IOException {
        var proxy = new TransparentProxy(server, ServerSocketChannel.open(StandardProtocolFamily.INET));
        try {
            setOption(proxy.listener, SOL_IP, IP_TRANSPARENT, 1);
            // A connection that is reset in the backlog would otherwise wait for its timeout.
            setOption(proxy.listener, SOL_SOCKET, SO_MARK, VISIBLE_CLOSE_MARK);
            // Accepted sockets inherit the option; without it they would keep the server from binding its port.
            proxy.listener.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            proxy.listener.bind(new InetSocketAddress(Inet4Address.ofLiteral("127.0.0.1"), 0), BACKLOG);
            proxy.listener.configureBlocking(false);
            Routing.ofProxy(server).add();
            Nft.apply(table(server, addresses, proxy.listener.socket().getLocalPort()));
            return proxy;
        } catch (IOException e) {
            try {
                proxy.close();
            } catch (IOException cleanup) {
                e.addSuppressed(cleanup);
            }
            throw e;
        }
    }

    /** Fails if this host lacks the socket option or the nftables expression for the interception. Changes nothing. */
    public static void check() throws IOException {
        warmUp();
        Inet4Address any = Inet4Address.ofLiteral("0.0.0.0");
        Nft.check(table(new InetSocketAddress(any, 1), List.of(any), 1));
    }

    /** Links the native call that {@link #open} needs, which takes tens of milliseconds the first time. */
    public static void warmUp() throws IOException {
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.INET)) {
            setOption(channel, SOL_IP, IP_TRANSPARENT, 1);
        }
    }

    /** Returns whether a connection from this source port is an upstream connection of the proxy or the agent. */
    public static boolean isUpstreamPort(int port) {
        return port >= AGENT_PORT && port <= LAST_PORT;
    }

    /** Returns the non-blocking listener, for registration with a selector. Closing it stops the interception. */
    public ServerSocketChannel listener() {
        return listener;
    }

    /**
     * Accepts a waiting connection, as a non-blocking channel. Like a socket of the server, it cannot send while the server's address
     * is not assigned to this host.
     */
    public Optional<SocketChannel> accept() throws IOException {
        SocketChannel channel = listener.accept();
        if (channel == null) {
            return Optional.empty();
        }
        try {
            setOption(channel, SOL_IP, IP_TRANSPARENT, 0);
            setOption(channel, SOL_SOCKET, SO_MARK, 0);
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
            return Optional.of(channel);
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /**
     * Starts a non-blocking connection to the server from the client's address.
     *
     * @throws IOException also if all 512 source ports are in use for this address
     */
    public SocketChannel connectAs(InetAddress client) throws IOException {
        for (int attempt = FIRST_PORT; ; attempt++) {
            int port = nextPort;
            nextPort = port == LAST_PORT ? FIRST_PORT : port + 1;
            SocketChannel channel = SocketChannel.open(StandardProtocolFamily.INET);
            try {
                setOption(channel, SOL_IP, IP_TRANSPARENT, 1);
                channel.setOption(StandardSocketOptions.SO_REUSEADDR, true);
                channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
                channel.bind(new InetSocketAddress(client, port)).connect(server);
                return channel;
            } catch (IOException e) {
                channel.close();
                if (!(e instanceof BindException) || attempt == LAST_PORT) {
                    throw e;
                }
            }
        }
    }

    /**
     * Opens a blocking connection to the server from any address, for the agent's own requests. It needs no
     * interception, and the {@link Firewall} neither blocks it nor queues its replies. The caller must call
     * {@link #removeAgentRouting} after its last connection, even if this method fails.
     */
    public static Socket connectAsAgent(InetSocketAddress server, InetAddress source, Duration timeout)
            throws IOException {
        Routing.ofAgent(server).add();
        SocketChannel channel = SocketChannel.open(StandardProtocolFamily.INET);
        try {
            setOption(channel, SOL_IP, IP_TRANSPARENT, 1);
            channel.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
            channel.setOption(StandardSocketOptions.SO_LINGER, 0); // The next connection needs the same port.
            channel.bind(new InetSocketAddress(source, AGENT_PORT));
            channel.socket().connect(server, Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE));
            return channel.socket();
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** Removes the routing rule and the route of {@link #connectAsAgent}, if they exist. */
    public static void removeAgentRouting(InetSocketAddress server) throws IOException {
        Routing.ofAgent(server).remove();
    }

    /** Lets the client see the FIN or RST of this connection, which the firewall otherwise drops. */
    public static void makeCloseVisible(SocketChannel channel) throws IOException {
        setOption(channel, SOL_SOCKET, SO_MARK, VISIBLE_CLOSE_MARK);
    }

    /** Closes the listener and removes the rules. Upstream connections that are still open stop working. */
    @Override
    public void close() throws IOException {
        try (listener) {
            removeRules(server);
        }
    }

    /** Removes the nftables table, the routing rule and the route for this server, if they exist. */
    public static void removeRules(InetSocketAddress server) throws IOException {
        // Delete the routing rule first. Unlike the table, it affects traffic after the listener has closed.
        try {
            Routing.ofProxy(server).remove();
        } finally {
            Nft.apply(Firewall.deleteTableScript(tableName(server)));
        }
    }

    private static String tableName(InetSocketAddress server) {
        return "ip mfsha-proxy-" + server.getAddress().getHostAddress();
    }

    /**
     * Returns the nft script for the proxy's table. The second rule keeps upstream packets, which carry client source
     * addresses, on this host when the server's address moves away.
     */
    private static String table(InetSocketAddress server, List<Inet4Address> addresses, int listenerPort) {
        return """
                add table %1$s
                add chain %1$s intercept { type filter hook prerouting priority -150; policy accept; }
                add chain %1$s confine { type filter hook output priority 0; policy accept; }
                insert rule %1$s intercept %2$s tcp flags & (syn | ack) == syn tcp sport != %3$s ip saddr != 127.0.0.0/8 tproxy to 127.0.0.1:%4$s
                add rule %1$s confine %2$s tcp sport %3$s oifname != lo drop
                """.formatted(
                        tableName(server),
                        "ip daddr " + Firewall.anyOf(addresses) + " tcp dport " + server.getPort(),
                        AGENT_PORT + "-" + LAST_PORT,
                        Integer.toString(listenerPort));
    }

    /**
     * Builds the netlink request for the route {@code local default dev lo table T} (linux/rtnetlink.h: struct rtmsg,
     * RTA_TABLE, RTA_OIF).
     */
    private static byte[] route(short type, short flags, Routing routing) {
        byte[] header = {2, 0, 0, 0, 0, 4, (byte) 254, 2, 0, 0, 0, 0
        }; // AF_INET, RTPROT_STATIC, RT_SCOPE_HOST, RTN_LOCAL
        return Netlink.message(
                type,
                flags,
                header,
                Netlink.attribute(15, nativeInt(routing.table)),
                Netlink.attribute(4, nativeInt(1)));
    }

    /**
     * Builds the netlink request for the routing rule {@code from SERVER ipproto tcp sport PORT dport FIRST-LAST lookup T
     * priority 1} (linux/fib_rules.h).
     */
    private static byte[] rule(short type, short flags, Routing routing) {
        InetSocketAddress server = routing.server;
        byte[] header = {2, 0, 32, 0, 0, 0, 0, 1, 0, 0, 0, 0}; // AF_INET, source prefix length, FR_ACT_TO_TBL
        return Netlink.message(
                type,
                flags,
                header,
                Netlink.attribute(2, server.getAddress().getAddress()), // FRA_SRC
                Netlink.attribute(6, nativeInt(1)), // FRA_PRIORITY
                Netlink.attribute(15, nativeInt(routing.table)), // FRA_TABLE
                Netlink.attribute(22, new byte[] {6}), // FRA_IP_PROTO
                Netlink.attribute(23, portRange(server.getPort(), server.getPort())), // FRA_SPORT_RANGE
                Netlink.attribute(24, portRange(routing.firstPort, routing.lastPort))); // FRA_DPORT_RANGE
    }

    /** The table's number is the server's address, so the agents of several file systems on one host do not collide. */
    private static int routingTable(InetSocketAddress server) {
        return ByteBuffer.wrap(server.getAddress().getAddress()).getInt();
    }

    /** Delivers the server's packets for a range of ports locally, whatever their destination address. */
    private record Routing(InetSocketAddress server, int firstPort, int lastPort, int table) {
        static Routing ofProxy(InetSocketAddress server) {
            return new Routing(server, FIRST_PORT, LAST_PORT, routingTable(server));
        }

        static Routing ofAgent(InetSocketAddress server) {
            return new Routing(server, AGENT_PORT, AGENT_PORT, ~routingTable(server));
        }

        void add() throws IOException {
            changeRouting("could not add the local route", route(RTM_NEWROUTE, CREATE_EXCLUSIVE_ACK, this));
            changeRouting("could not add the routing rule", rule(RTM_NEWRULE, CREATE_EXCLUSIVE_ACK, this));
        }

        void remove() throws IOException {
            changeRouting("could not delete the routing rule", rule(RTM_DELRULE, REQUEST_ACK, this));
            changeRouting("could not delete the local route", route(RTM_DELROUTE, REQUEST_ACK, this));
        }
    }

    private static byte[] nativeInt(int value) {
        return ByteBuffer.allocate(4)
                .order(ByteOrder.nativeOrder())
                .putInt(value)
                .array();
    }

    private static byte[] portRange(int first, int last) {
        return ByteBuffer.allocate(4)
                .order(ByteOrder.nativeOrder())
                .putShort((short) first)
                .putShort((short) last)
                .array();
    }

    /** Sends a routing request. Also succeeds if the change is already in effect. */
    private static void changeRouting(String action, byte[] request) throws IOException {
        try (Netlink kernel = Netlink.open(Netlink.ROUTE)) {
            int errno = Netlink.errno(kernel.query(ByteBuffer.wrap(request)));
            if (errno != 0 && errno != Errno.EEXIST && errno != Errno.ENOENT && errno != Errno.ESRCH) {
                throw LinuxException.of(action, errno);
            }
        }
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

package org.mfsha.linux.net;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.mfsha.linux.Errno;
import org.mfsha.linux.LinuxException;

/**
 * Lists the TCP connections and listening sockets of this host's IPv4 addresses. Any user can open more sockets than
 * the heap could describe, so every method filters the kernel's list while it reads it. Thread-safe.
 */
public final class TcpConnections {
    private static final String ESTABLISHED = "01";
    private static final String SYN_SENT = "02";
    private static final Pattern SPACES = Pattern.compile("\\s+");
    /** Column indexes in the "Tcp:" line of /proc/net/snmp. */
    private static final int ACTIVE_OPENS = 5;

    private static final int PASSIVE_OPENS = 6;
    private static final int CURRENTLY_ESTABLISHED = 9;
    private static final byte AF_INET = 2;
    private static final byte AF_INET6 = 10;
    private static final int IPV4_BYTES = 4;
    private static final int IPV6_BYTES = 16;
    private static final int IPPROTO_TCP = 6;
    private static final short SOCK_DIAG_BY_FAMILY = 20;
    private static final short SOCK_DESTROY = 21;
    private static final short NLM_F_REQUEST_ACK = 5;
    private static final byte TCP_ESTABLISHED = 1;
    private static final byte TCP_LISTEN = 10;
    private static final int ALL_STATES_BUT_LISTEN = ~(1 << TCP_LISTEN);
    private static final long NO_COOKIE = -1;

    /** The offset of idiag_family in a reply, and the length of its struct inet_diag_sockid. */
    private static final int FAMILY_OFFSET = 16;

    private static final int ID_BYTES = 48;

    /** The most sockets that {@link #resetAt} destroys in one call. */
    private static final int MAX_RESETS = 1024;

    /**
     * Offsets of idiag_state, id.idiag_sport, id.idiag_src and id.idiag_cookie in a struct inet_diag_msg that follows
     * its struct nlmsghdr.
     */
    private static final int STATE_OFFSET = 17;

    private static final int PORT_OFFSET = 20;
    private static final int ADDRESS_OFFSET = 24;

    private static final int COOKIE_OFFSET = 60;
    /** The offset of idiag_rqueue, which idiag_wqueue follows. For a listener, they are its backlog and the limit. */
    private static final int QUEUE_OFFSET = 72;

    /** The offset in bytes of idiag_inode, the socket's inode number, in a reply of sock_diag(7). */
    private static final int INODE_OFFSET = 84;

    private static final int REQUEST_BYTES = 16 + 56;

    /** The offset of a reply's attributes, each of which starts with its length and its type (struct rtattr). */
    private static final int ATTRIBUTES_OFFSET = 88;

    private static final int ATTRIBUTE_HEADER_BYTES = 4;
    private static final short INET_DIAG_INFO = 2;

    /** Offsets of tcpi_bytes_acked and tcpi_notsent_bytes in a struct tcp_info, which has both since Linux 4.6. */
    private static final int ACKNOWLEDGED_OFFSET = 120;

    private static final int UNSENT_OFFSET = 144;

    /** The most connections that {@link #deliveries} returns. */
    private static final int MAX_DELIVERIES = 1024;

    /** The two endpoints of a connection, as seen from this host. */
    public record Connection(InetSocketAddress local, InetSocketAddress remote) {}

    /**
     * The state of a connection (Documentation/networking/proc_net_tcp.rst).
     *
     * @param connecting whether this host is waiting for the reply to its SYN
     * @param blocked whether the kernel cannot send its data, and probes the peer's window
     * @param unanswered the number of consecutive retransmissions or probes that the peer has not acknowledged
     */
    public record Entry(Connection connection, boolean connecting, boolean blocked, int unanswered) {}

    /**
     * The progress of the data that this host sends on an accepted connection.
     *
     * @param writtenBytes the total that the socket's owner has written
     * @param acknowledgedBytes the part of it that the peer's kernel has acknowledged
     * @param hasUnsentData whether some of it waits for the peer's window or for the network
     */
    public record Delivery(InetSocketAddress peer, long writtenBytes, long acknowledgedBytes, boolean hasUnsentData) {}

    private TcpConnections() {}

    /** Returns the progress of the established connections at a local endpoint, for up to 1024 of them. */
    public static List<Delivery> deliveries(InetSocketAddress local) throws IOException {
        List<Delivery> found = new ArrayList<>();
        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            int extensions = 1 << (INET_DIAG_INFO - 1);
            kernel.dump(dumpRequest(AF_INET, 1 << TCP_ESTABLISHED, local.getPort(), extensions), socket -> {
                int info = attribute(socket, INET_DIAG_INFO); // Before the byte order changes.
                long acknowledged = socket.getLong(info + ACKNOWLEDGED_OFFSET);
                long queued = Integer.toUnsignedLong(socket.getInt(QUEUE_OFFSET + Integer.BYTES));
                boolean hasUnsent = socket.getInt(info + UNSENT_OFFSET) != 0;
                if (endpoint(socket, ADDRESS_OFFSET, IPV4_BYTES, PORT_OFFSET).equals(local)
                        && found.size() < MAX_DELIVERIES) {
                    found.add(new Delivery(remoteEndpoint(socket), acknowledged + queued, acknowledged, hasUnsent));
                }
            });
        }
        return found;
    }

    /** Returns the offset of an attribute's value in a reply. */
    private static int attribute(ByteBuffer socket, short type) throws IOException {
        for (int offset = ATTRIBUTES_OFFSET;
                offset < socket.limit();
                offset += Math.ceilDiv(socket.getChar(offset), Integer.BYTES) * Integer.BYTES) {
            if (socket.getShort(offset + Short.BYTES) == type) {
                return offset + ATTRIBUTE_HEADER_BYTES;
            }
        }
        throw new IOException("the kernel's description of a socket lacks the attribute " + type);
    }

    /**
     * Returns the established connections to any of the local addresses on any of the given ports. Uses sock_diag(7),
     * because the kernel scans its hash table of connections twice for each reading of /proc/net/tcp.
     */
    public static List<Connection> established(List<Inet4Address> local, Set<Integer> ports) throws IOException {
        List<Connection> found = new ArrayList<>();
        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            int onlyPort = ports.size() == 1 ? ports.iterator().next() : 0;
            dump(kernel, AF_INET, TCP_ESTABLISHED, onlyPort, socket -> {
                InetSocketAddress near = endpoint(socket, ADDRESS_OFFSET, IPV4_BYTES, PORT_OFFSET);
                if (local.contains((Inet4Address) near.getAddress()) && ports.contains(near.getPort())) {
                    found.add(new Connection(near, remoteEndpoint(socket)));
                }
            });
        }
        return found;
    }

    /**
     * Returns the established connections to a port of any host, by the inode numbers of their sockets.
     *
     * @param limit further connections are omitted
     */
    static Map<Long, Connection> establishedTo(int remotePort, int limit) throws IOException {
        Map<Long, Connection> found = new HashMap<>();
        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            dump(kernel, AF_INET, TCP_ESTABLISHED, 0, socket -> {
                long inode = Integer.toUnsignedLong(socket.getInt(INODE_OFFSET)); // Before the byte order changes.
                InetSocketAddress far = remoteEndpoint(socket);
                if (far.getPort() == remotePort && found.size() < limit) {
                    found.put(inode, new Connection(endpoint(socket, ADDRESS_OFFSET, IPV4_BYTES, PORT_OFFSET), far));
                }
            });
        }
        return found;
    }

    /**
     * Returns the local endpoints of the established connections from other addresses to any of the given ones.
     * Includes IPv6 sockets with mapped addresses.
     *
     * @param filter selects the sockets by their inode numbers
     */
    static List<InetSocketAddress> establishedAt(List<Inet4Address> local, Predicate<Long> filter) throws IOException {
        List<InetSocketAddress> found = new ArrayList<>();
        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            for (byte family : new byte[] {AF_INET, AF_INET6}) {
                int addressBytes = family == AF_INET ? IPV4_BYTES : IPV6_BYTES;
                dump(kernel, family, TCP_ESTABLISHED, 0, socket -> {
                    long inode = Integer.toUnsignedLong(socket.getInt(INODE_OFFSET));
                    InetSocketAddress near = endpoint(socket, ADDRESS_OFFSET, addressBytes, PORT_OFFSET);
                    InetSocketAddress far =
                            endpoint(socket, ADDRESS_OFFSET + IPV6_BYTES, addressBytes, PORT_OFFSET + Short.BYTES);
                    if (filter.test(inode)
                            && local.stream().anyMatch(near.getAddress()::equals)
                            && !far.getAddress().equals(near.getAddress())) {
                        found.add(near);
                    }
                });
            }
        }
        return found;
    }

    private static InetSocketAddress remoteEndpoint(ByteBuffer socket) throws UnknownHostException {
        return endpoint(socket, ADDRESS_OFFSET + IPV6_BYTES, IPV4_BYTES, PORT_OFFSET + Short.BYTES);
    }

    /**
     * Lists the TCP sockets of one address family that are in the given state. For each socket, the handler receives a
     * struct nlmsghdr followed by a struct inet_diag_msg.
     *
     * @param port the local port, or 0 for all
     */
    private static void dump(Netlink kernel, byte family, byte state, int port, Netlink.ReplyHandler handler)
            throws IOException {
        dumpStates(kernel, family, 1 << state, port, handler);
    }

    private static void dumpStates(Netlink kernel, byte family, int states, int port, Netlink.ReplyHandler handler)
            throws IOException {
        kernel.dump(dumpRequest(family, states, port, 0), handler);
    }

    private static ByteBuffer dumpRequest(byte family, int states, int port, int extensions) {
        return Netlink.request(REQUEST_BYTES, SOCK_DIAG_BY_FAMILY, Netlink.REQUEST_DUMP)
                .put(family)
                .put((byte) IPPROTO_TCP)
                .put((byte) extensions)
                .put((byte) 0)
                .putInt(states)
                .order(ByteOrder.BIG_ENDIAN)
                .putChar((char) port);
    }

    private static InetSocketAddress endpoint(ByteBuffer socket, int addressOffset, int addressBytes, int portOffset)
            throws UnknownHostException {
        byte[] address = new byte[addressBytes];
        socket.get(addressOffset, address);
        return new InetSocketAddress(
                InetAddress.getByAddress(address),
                socket.order(ByteOrder.BIG_ENDIAN).getChar(portOffset));
    }

    /**
     * Returns the established connections that match a filter, in the network namespace of a process.
     *
     * @param process the process's directory in /proc
     */
    public static List<Connection> established(Path process, Predicate<Connection> filter) throws IOException {
        return entries(process, filter).stream()
                .filter(entry -> !entry.connecting())
                .map(Entry::connection)
                .toList();
    }

    /** Returns this host's connections that match a filter, and are established or being established. */
    public static List<Entry> entries(Predicate<Connection> filter) throws IOException {
        return entries(Path.of("/proc/thread-self"), filter);
    }

    private static List<Entry> entries(Path process, Predicate<Connection> filter) throws IOException {
        List<Entry> found = new ArrayList<>();
        try (BufferedReader table = Files.newBufferedReader(process.resolve("net/tcp"))) {
            for (String line = table.readLine(); line != null; line = table.readLine()) {
                String[] fields = SPACES.split(line.strip(), 10);
                if (fields.length == 10 && (fields[3].equals(ESTABLISHED) || fields[3].equals(SYN_SENT))) {
                    var connection = new Connection(parse(fields[1]), parse(fields[2]));
                    if (filter.test(connection)) {
                        found.add(new Entry(
                                connection,
                                fields[3].equals(SYN_SENT),
                                fields[5].startsWith("04"),
                                Math.max(Integer.parseInt(fields[6], 16), Integer.parseInt(fields[8]))));
                    }
                }
            }
        }
        return found;
    }

    /**
     * Returns the peers of the established connections at a local endpoint that acknowledge what they are sent: the
     * kernel neither retransmits to them nor probes their window.
     */
    public static List<InetSocketAddress> responsivePeers(InetSocketAddress local) throws IOException {
        return entries(connection -> connection.local().equals(local)).stream()
                .filter(entry -> !entry.blocked() && entry.unanswered() == 0)
                .map(entry -> entry.connection().remote())
                .toList();
    }

    /**
     * Returns a value that changes whenever a connection on this host is opened or closed (proc_net(5), snmp). This is
     * much cheaper than listing the connections, for which the kernel scans a large hash table.
     */
    public static String changeToken() throws IOException {
        return Files.readAllLines(Path.of("/proc/thread-self/net/snmp")).stream()
                .filter(line -> line.startsWith("Tcp:"))
                .map(line -> SPACES.split(line))
                .map(fields -> fields[ACTIVE_OPENS] + " " + fields[PASSIVE_OPENS] + " " + fields[CURRENTLY_ESTABLISHED])
                .reduce("", (_, counters) -> counters); // The first "Tcp:" line has the column names.
    }

    /** Returns those of the given ports that have a listening socket on any IPv4 or IPv6 address of this host. */
    public static Set<Integer> listening(Set<Integer> ports) throws IOException {
        return listening(ports, _ -> true);
    }

    /**
     * Returns those of the given ports that cannot be bound at a local address, because a socket already listens on
     * that address or on the wildcard address. An IPv6 wildcard socket always counts, because it is not known whether
     * it is IPv6-only.
     */
    public static Set<Integer> listening(Set<Integer> ports, Inet4Address localAddress) throws IOException {
        return listening(ports, address -> address.isAnyLocalAddress() || address.equals(localAddress));
    }

    private static Set<Integer> listening(Set<Integer> ports, Predicate<InetAddress> addressFilter) throws IOException {
        Set<Integer> found = listeningPorts((address, _) -> addressFilter.test(address));
        found.retainAll(ports);
        return found;
    }

    /** Returns the ports of the listening sockets that a filter selects by their address and their inode number. */
    static Set<Integer> listeningPorts(BiPredicate<InetAddress, Long> filter) throws IOException {
        Set<Integer> found = new TreeSet<>();
        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            for (byte family : new byte[] {AF_INET, AF_INET6}) {
                int addressBytes = family == AF_INET ? IPV4_BYTES : IPV6_BYTES;
                dump(kernel, family, TCP_LISTEN, 0, socket -> {
                    long inode = Integer.toUnsignedLong(socket.getInt(INODE_OFFSET));
                    InetSocketAddress listener = endpoint(socket, ADDRESS_OFFSET, addressBytes, PORT_OFFSET);
                    if (filter.test(listener.getAddress(), inode)) {
                        found.add(listener.getPort());
                    }
                });
            }
        }
        return found;
    }

    /** Returns whether a socket listens at a local address and is too far behind to accept further connections. */
    public static boolean isBacklogFull(InetSocketAddress local) throws IOException {
        ByteBuffer found = findListener(local);
        return isSuccess(found) && found.getInt(QUEUE_OFFSET) >= found.getInt(QUEUE_OFFSET + Integer.BYTES);
    }

    private static ByteBuffer findListener(InetSocketAddress local) throws IOException {
        Connection listener = new Connection(local, new InetSocketAddress("0.0.0.0", 0));
        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            return kernel.query(request(SOCK_DIAG_BY_FAMILY, Netlink.REQUEST, listener, NO_COOKIE));
        }
    }

    /**
     * Closes the listening socket at a local address, regardless of the state of its process. Another socket can then
     * listen there immediately if both have SO_REUSEADDR. Requires CAP_NET_ADMIN.
     * @return false if no socket was listening at the address
     * @throws LinuxException with EOPNOTSUPP if the kernel lacks CONFIG_INET_DIAG_DESTROY
     */
    public static boolean stopListening(InetSocketAddress local) throws IOException {
        return destroy(new Connection(local, new InetSocketAddress("0.0.0.0", 0)), true);
    }

    /**
     * Resets a connection; its owner gets ECONNABORTED. Has the same requirements as {@link #stopListening}.
     *
     * @return false if the connection no longer exists
     */
    public static boolean reset(Connection connection) throws IOException {
        return destroy(connection, false);
    }

    /**
     * Resets the IPv4 and IPv6 connections that have a local port, in any state. Older kernels cannot remove one that
     * is in TIME_WAIT. Has the same requirements as {@link #stopListening}.
     *
     * @return the number of connections that were reset
     */
    public static int resetAt(int localPort) throws IOException {
        List<ByteBuffer> requests = new ArrayList<>();
        int count = 0;
        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            for (byte family : new byte[] {AF_INET, AF_INET6}) {
                dumpStates(kernel, family, ALL_STATES_BUT_LISTEN, localPort, socket -> {
                    if (socket.order(ByteOrder.BIG_ENDIAN).getChar(PORT_OFFSET) == localPort
                            && requests.size() < MAX_RESETS) {
                        requests.add(Netlink.request(REQUEST_BYTES, SOCK_DESTROY, NLM_F_REQUEST_ACK)
                                .put(socket.get(FAMILY_OFFSET))
                                .put((byte) IPPROTO_TCP)
                                .putShort((short) 0)
                                .putInt(-1)
                                .put(socket.slice(PORT_OFFSET, ID_BYTES))); // Its cookie excludes any other socket.
                    }
                });
            }
            for (ByteBuffer request : requests) {
                count += isSuccess(kernel.query(request)) ? 1 : 0;
            }
        }
        return count;
    }

    /** The state is checked because the kernel returns the listener if a connection does not exist (inet_diag.c). */
    private static boolean destroy(Connection socket, boolean listener) throws IOException {
        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            ByteBuffer found = kernel.query(request(SOCK_DIAG_BY_FAMILY, Netlink.REQUEST, socket, NO_COOKIE));
            return isSuccess(found)
                    && (found.get(STATE_OFFSET) == TCP_LISTEN) == listener
                    && isSuccess(kernel.query(
                            request(SOCK_DESTROY, NLM_F_REQUEST_ACK, socket, found.getLong(COOKIE_OFFSET))));
        }
    }

    /** Returns true on success, and false if the kernel reports that the socket does not exist. */
    private static boolean isSuccess(ByteBuffer message) throws LinuxException {
        int errno = Netlink.errno(message);
        return switch (errno) {
            case 0 -> true;
            case Errno.ENOENT, Errno.ESTALE -> false;
            case Errno.EOPNOTSUPP ->
                throw new LinuxException("SOCK_DESTROY", errno, "the kernel lacks CONFIG_INET_DIAG_DESTROY");
            default -> throw LinuxException.of("sock_diag", errno);
        };
    }

    /** Builds a struct nlmsghdr followed by a struct inet_diag_req_v2. */
    private static ByteBuffer request(short type, short flags, Connection connection, long cookie) {
        InetSocketAddress local = connection.local();
        InetSocketAddress remote = connection.remote();
        ByteBuffer request = Netlink.request(REQUEST_BYTES, type, flags);
        request.put(AF_INET).put((byte) IPPROTO_TCP).putShort((short) 0).putInt(-1);
        request.order(ByteOrder.BIG_ENDIAN).putShort((short) local.getPort()).putShort((short) remote.getPort());
        request.put(local.getAddress().getAddress()).position(request.position() + 12);
        request.put(remote.getAddress().getAddress()).position(request.position() + 12);
        return request.order(ByteOrder.nativeOrder()).putInt(0).putLong(cookie);
    }

    /** Parses an endpoint such as "6400000A:24CD": the address in host byte order and the port, both hexadecimal. */
    private static InetSocketAddress parse(String text) throws UnknownHostException {
        byte[] ip = ByteBuffer.allocate(4)
                .order(ByteOrder.nativeOrder())
                .putInt(Integer.parseUnsignedInt(text, 0, 8, 16))
                .array();
        return new InetSocketAddress(InetAddress.getByAddress(ip), Integer.parseInt(text, 9, text.length(), 16));
    }
}

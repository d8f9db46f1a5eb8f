package org.mfsha.linux.net;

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
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.mfsha.linux.Errno;
import org.mfsha.linux.LinuxException;

/** The TCP connections of this host's IPv4 addresses. Thread-safe. */
public final class TcpConnections {
    private static final String ESTABLISHED = "01";
    private static final Pattern SPACES = Pattern.compile("\\s+");
    /** Places in the line of /proc/net/snmp that begins with "Tcp:". */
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
    private static final byte TCP_LISTEN = 10;
    private static final long NO_COOKIE = -1;
    /** Of idiag_state, id.idiag_sport, id.idiag_src and id.idiag_cookie in a struct inet_diag_msg after its struct nlmsghdr. */
    private static final int STATE_OFFSET = 17;

    private static final int PORT_OFFSET = 20;
    private static final int ADDRESS_OFFSET = 24;

    private static final int COOKIE_OFFSET = 60;
    private static final int REQUEST_BYTES = 16 + 56;

    /** One connection, seen from this host. */
    public record Connection(InetSocketAddress local, InetSocketAddress remote) {}

    private TcpConnections() {}

    /** The established connections of a local address and some of its ports (proc_net(5), tcp). */
    public static List<Connection> established(Inet4Address local, Set<Integer> ports) throws IOException {
        return established(
                Path.of("/proc/thread-self"),
                connection -> connection.local().getAddress().equals(local)
                        && ports.contains(connection.local().getPort()));
    }

    /**
     * The established connections in the network namespace of a process that match a filter.
     *
     * @param process its directory in /proc
     */
    public static List<Connection> established(Path process, Predicate<Connection> filter) throws IOException {
        List<Connection> found = new ArrayList<>();
        for (String line : Files.readAllLines(process.resolve("net/tcp"))) {
            String[] fields = SPACES.split(line.strip(), 5);
            if (fields.length == 5 && fields[3].equals(ESTABLISHED)) {
                var connection = new Connection(parse(fields[1]), parse(fields[2]));
                if (filter.test(connection)) {
                    found.add(connection);
                }
            }
        }
        return List.copyOf(found);
    }

    /**
     * Something that is the same as long as no connection of this host has begun or ended (proc_net(5), snmp). To ask for this is
     * cheap; to find the connections the kernel looks at every place of a large table.
     */
    public static String changes() throws IOException {
        return Files.readAllLines(Path.of("/proc/thread-self/net/snmp")).stream()
                .filter(line -> line.startsWith("Tcp:"))
                .map(line -> SPACES.split(line))
                .map(fields -> fields[ACTIVE_OPENS] + " " + fields[PASSIVE_OPENS] + " " + fields[CURRENTLY_ESTABLISHED])
                .reduce("", (_, counters) -> counters); // The first line has their names.
    }

    /** Which of some ports somebody listens on, at any address of this host, IPv6 included. */
    public static Set<Integer> listening(Set<Integer> ports) throws IOException {
        return listening(ports, _ -> true);
    }

    /**
     * Which of some ports nobody else can listen on at an address of this host, because somebody does already, at this address or
     * at all of them. Of an IPv6 socket that has them all it is not told whether it leaves out those of IPv4: it counts.
     */
    public static Set<Integer> listening(Set<Integer> ports, Inet4Address at) throws IOException {
        return listening(ports, address -> address.isAnyLocalAddress() || address.equals(at));
    }

    private static Set<Integer> listening(Set<Integer> ports, Predicate<InetAddress> counts) throws IOException {
        Set<Integer> found = new TreeSet<>();
        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            for (byte family : new byte[] {AF_INET, AF_INET6}) {
                ByteBuffer all = Netlink.request(REQUEST_BYTES, SOCK_DIAG_BY_FAMILY, Netlink.REQUEST_ALL);
                all.put(family).put((byte) IPPROTO_TCP).putShort((short) 0).putInt(1 << TCP_LISTEN);
                for (ByteBuffer socket : kernel.askForAll(all)) {
                    byte[] address = new byte[family == AF_INET ? IPV4_BYTES : IPV6_BYTES];
                    socket.get(ADDRESS_OFFSET, address);
                    if (counts.test(InetAddress.getByAddress(address))) {
                        found.add(Short.toUnsignedInt(
                                socket.order(ByteOrder.BIG_ENDIAN).getShort(PORT_OFFSET)));
                    }
                }
            }
        }
        found.retainAll(ports);
        return found;
    }

    /**
     * Ends a connection of this host; the peer gets a reset (sock_diag(7), SOCK_DESTROY). Needs
     * CAP_NET_ADMIN.
     *
     * @return false when there was no such connection
     * @throws LinuxException when the kernel refuses; EOPNOTSUPP: it lacks CONFIG_INET_DIAG_DESTROY
     */
    public static boolean destroy(InetSocketAddress local, InetSocketAddress remote) throws IOException {
        Connection connection = new Connection(local, remote);
        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            // The kernel falls back to the listening socket of the port, and would destroy that one: so
            // the exact socket first, and then only the one with its cookie.
            ByteBuffer found = kernel.ask(request(SOCK_DIAG_BY_FAMILY, Netlink.REQUEST, connection, NO_COOKIE));
            if (!isAnswer(found) || found.get(STATE_OFFSET) == TCP_LISTEN) {
                return false;
            }
            ByteBuffer answer =
                    kernel.ask(request(SOCK_DESTROY, NLM_F_REQUEST_ACK, connection, found.getLong(COOKIE_OFFSET)));
            return isAnswer(answer);
        }
    }

    /**
     * Closes the socket that listens at an address of this host, whatever its process does: another one can listen there at
     * once if both sockets have SO_REUSEADDR. Needs CAP_NET_ADMIN.
     *
     * @return false when nobody listened there
     */
    public static boolean stopListening(InetSocketAddress local) throws IOException {
        Connection none = new Connection(local, new InetSocketAddress("0.0.0.0", 0));
        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            ByteBuffer found = kernel.ask(request(SOCK_DIAG_BY_FAMILY, Netlink.REQUEST, none, NO_COOKIE));
            return isAnswer(found)
                    && found.get(STATE_OFFSET) == TCP_LISTEN
                    && isAnswer(
                            kernel.ask(request(SOCK_DESTROY, NLM_F_REQUEST_ACK, none, found.getLong(COOKIE_OFFSET))));
        }
    }

    /**
     * Why connections cannot be ended here; empty when they can. Ends none: a kernel that cannot do it says so before it looks for the
     * socket (net/ipv4/inet_diag.c, inet_diag_cmd_exact), and no socket has the port 0.
     */
    public static Optional<String> obstacleToDestroy() {
        var nowhere = new InetSocketAddress("0.0.0.0", 0);
        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            boolean _ = isAnswer(
                    kernel.ask(request(SOCK_DESTROY, NLM_F_REQUEST_ACK, new Connection(nowhere, nowhere), NO_COOKIE)));
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** False when the kernel says that there is no such socket. */
    private static boolean isAnswer(ByteBuffer message) throws LinuxException {
        int errno = Netlink.errno(message);
        return switch (errno) {
            case 0 -> true;
            case Errno.ENOENT, Errno.ESTALE -> false;
            case Errno.EOPNOTSUPP ->
                throw new LinuxException("SOCK_DESTROY", errno, "the kernel lacks CONFIG_INET_DIAG_DESTROY");
            default -> throw LinuxException.of("sock_diag", errno);
        };
    }

    /** struct nlmsghdr and struct inet_diag_req_v2. */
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

    /** "6400000A:24CD": the address in this machine's byte order, the port as a number. */
    private static InetSocketAddress parse(String text) throws UnknownHostException {
        byte[] ip = ByteBuffer.allocate(4)
                .order(ByteOrder.nativeOrder())
                .putInt(Integer.parseUnsignedInt(text, 0, 8, 16))
                .array();
        return new InetSocketAddress(InetAddress.getByAddress(ip), Integer.parseInt(text, 9, text.length(), 16));
    }
}

package org.mfsha.linux.net;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Finds the processes that listen on ports of this host, over IPv4 or IPv6. Only root can identify the processes of
 * other users.
 */
public final class Listeners {
    private static final String TCP_LISTENING = "0A";
    private static final String UDP_BOUND = "07";

    /**
     * The maximum number of sockets that are examined, because any user can bind an unlimited number of sockets to a
     * free port.
     */
    static final int MAX_SOCKETS = 10_000;

    /**
     * A port that is in use, and the process that uses it.
     *
     * @param pid the process ID; 0 if the process cannot be identified
     * @param program the process name, which its user can choose; empty if the process cannot be identified
     */
    public record Listener(int port, long pid, String program) {
        @Override
        public String toString() {
            return pid == 0 ? "an unidentified process" : program + " " + pid;
        }
    }

    /**
     * A socket that is bound to one address.
     *
     * @param protocol "TCP" or "UDP"
     */
    public record Bound(String protocol, InetAddress address, Listener listener) {
        @Override
        public String toString() {
            return protocol + " " + address.getHostAddress() + ":" + listener.port() + " (" + listener + ")";
        }
    }

    private Listeners() {}

    /**
     * Returns those of the given TCP and UDP ports that are in use, with their processes, sorted by port (proc_net(5),
     * proc_pid_fd(5)).
     */
    public static List<Listener> on(Set<Integer> ports) throws IOException {
        Map<Integer, Listener> found = new TreeMap<>();
        for (Bound socket : find(each -> ports.contains(each.listener().port()))) {
            found.merge(socket.listener().port(), socket.listener(), (old, next) -> next.pid() == 0 ? old : next);
        }
        return List.copyOf(found.values());
    }

    /**
     * Returns the listening TCP sockets and the unconnected UDP sockets that are bound to one of the addresses, sorted
     * by port. Sockets that accept all addresses are not included.
     */
    public static List<Bound> boundTo(List<Inet4Address> addresses) throws IOException {
        return find(socket -> addresses.stream().anyMatch(socket.address()::equals)).stream()
                .distinct()
                .sorted(Comparator.comparingInt(
                                (Bound socket) -> socket.listener().port())
                        .thenComparing(Bound::toString))
                .toList();
    }

    /** The filter sees each socket before its process is identified. */
    private static List<Bound> find(Predicate<Bound> filter) throws IOException {
        Map<String, Bound> sockets = new HashMap<>();
        for (String table : List.of("tcp", "tcp6", "udp", "udp6")) {
            sockets.putAll(sockets(Path.of("/proc/thread-self/net", table), filter));
        }
        if (!sockets.isEmpty()) {
            try (DirectoryStream<Path> processes = SocketOwners.processes()) {
                for (Path process : processes) {
                    for (String held : SocketOwners.heldBy(process, sockets.keySet())) {
                        sockets.computeIfPresent(
                                held,
                                (_, socket) -> new Bound(
                                        socket.protocol(),
                                        socket.address(),
                                        listener(process, socket.listener().port())));
                    }
                }
            }
        }
        return List.copyOf(sockets.values());
    }

    /**
     * Returns the TCP ports on which a process may be listening, in ascending order.
     *
     * @return the ports of all processes if the caller is not permitted to read the process's descriptors, as in most
     *     containers; an empty set if the process has exited
     */
    public static Set<Integer> tcpPortsOf(long pid) throws IOException {
        Set<String> targets = new HashSet<>();
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"))) {
            for (Path descriptor : descriptors) {
                try {
                    targets.add(Files.readSymbolicLink(descriptor).toString());
                } catch (NoSuchFileException _) {
                    // The descriptor was closed in the meantime.
                }
            }
        } catch (AccessDeniedException _) {
            return TcpConnections.listeningPorts((_, _) -> true);
        } catch (NoSuchFileException _) {
            return Set.of();
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        return TcpConnections.listeningPorts((_, inode) -> targets.contains(SocketOwners.linkTarget(inode)));
    }

    /** Returns the selected sockets. The keys have the form of link targets in /proc/PID/fd: "socket:[INODE]". */
    private static Map<String, Bound> sockets(Path table, Predicate<Bound> filter) throws IOException {
        if (Files.notExists(table)) {
            return Map.of();
        }
        Map<String, Bound> sockets = new HashMap<>();
        boolean isTcp = table.getFileName().toString().startsWith("tcp");
        try (BufferedReader lines = Files.newBufferedReader(table)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] fields = line.strip().split("\\s+", 11);
                if (fields.length == 11 && fields[3].equals(isTcp ? TCP_LISTENING : UDP_BOUND)) {
                    String[] local = fields[1].split(":", 2);
                    var unidentified = new Listener(Integer.parseInt(local[1], 16), 0, "");
                    var socket = new Bound(isTcp ? "TCP" : "UDP", address(local[0]), unidentified);
                    if (filter.test(socket) && sockets.size() < MAX_SOCKETS) {
                        sockets.put("socket:[" + fields[9] + "]", socket);
                    }
                }
            }
        }
        return sockets;
    }

    /** The kernel prints each 32-bit word in the host's byte order. An IPv4-mapped address becomes an IPv4 address. */
    private static InetAddress address(String hex) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(hex.length() / 2).order(ByteOrder.nativeOrder());
        for (int at = 0; at < hex.length(); at += 2 * Integer.BYTES) {
            bytes.putInt(HexFormat.fromHexDigits(hex, at, at + 2 * Integer.BYTES));
        }
        return InetAddress.getByAddress(bytes.array());
    }

    private static Listener listener(Path process, int port) {
        long pid = Long.parseLong(process.getFileName().toString());
        try {
            String name = Files.readString(process.resolve("comm"), StandardCharsets.ISO_8859_1);
            return new Listener(port, pid, name.strip());
        } catch (IOException _) {
            return new Listener(port, pid, "process"); // The process has exited in the meantime.
        }
    }
}

package org.mfsha.linux.net;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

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
    private static final int MAX_SOCKETS = 10_000;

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

    private Listeners() {}

    /**
     * Returns those of the given TCP and UDP ports that are in use, with their processes, sorted by port (proc_net(5),
     * proc_pid_fd(5)).
     */
    public static List<Listener> on(Set<Integer> ports) throws IOException {
        Map<String, Integer> sockets = new HashMap<>();
        for (String table : List.of("tcp", "tcp6", "udp", "udp6")) {
            sockets.putAll(sockets(Path.of("/proc/thread-self/net", table), ports));
        }
        Map<Integer, Listener> found = new TreeMap<>();
        sockets.values().forEach(port -> found.put(port, new Listener(port, 0, "")));
        if (!sockets.isEmpty()) {
            try (DirectoryStream<Path> processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
                for (Path process : processes) {
                    for (Integer port : portsHeldBy(process, sockets)) {
                        found.put(port, listener(process, port));
                    }
                }
            }
        }
        return List.copyOf(found.values());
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
        return TcpConnections.listeningPorts((_, inode) -> targets.contains("socket:[" + inode + "]"));
    }

    /**
     * Maps each socket that is bound to one of the ports to its port. The keys have the form of link targets in
     * /proc/PID/fd: "socket:[INODE]".
     */
    private static Map<String, Integer> sockets(Path table, Set<Integer> ports) throws IOException {
        if (Files.notExists(table)) {
            return Map.of();
        }
        Map<String, Integer> sockets = new HashMap<>();
        String listeningState = table.getFileName().toString().startsWith("tcp") ? TCP_LISTENING : UDP_BOUND;
        try (BufferedReader lines = Files.newBufferedReader(table)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] fields = line.strip().split("\\s+", 11);
                if (fields.length == 11 && fields[3].equals(listeningState)) {
                    int port = Integer.parseInt(fields[1].substring(fields[1].indexOf(':') + 1), 16);
                    if (ports.contains(port) && sockets.size() < MAX_SOCKETS) {
                        sockets.put("socket:[" + fields[9] + "]", port);
                    }
                }
            }
        }
        return sockets;
    }

    private static List<Integer> portsHeldBy(Path process, Map<String, Integer> sockets) {
        List<Integer> ports = new ArrayList<>();
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(process.resolve("fd"))) {
            for (Path descriptor : descriptors) {
                Integer port = sockets.get(target(descriptor));
                if (port != null) {
                    ports.add(port);
                }
            }
        } catch (IOException | DirectoryIteratorException _) {
            return List.copyOf(ports); // The process has exited, or belongs to another user.
        }
        return List.copyOf(ports);
    }

    private static String target(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString();
        } catch (IOException _) {
            return ""; // The descriptor was closed in the meantime.
        }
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

package org.mfsha.linux.net;

import com.google.errorprone.annotations.MustBeClosed;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.mfsha.linux.net.TcpConnections.Connection;

/**
 * Finds the processes that hold sockets (proc_pid_fd(5)). It sees only those of the caller's PID namespace, and needs
 * CAP_SYS_PTRACE for those of other users. It never accesses their files, which may be on a file system that hangs.
 * Thread-safe.
 */
public final class SocketOwners {
    /** The kernel appends this to the path of a program that has been replaced (proc_pid_exe(5)). */
    private static final String DELETED = " (deleted)";

    private SocketOwners() {}

    /**
     * Returns the established IPv4 connections of this network namespace that certain programs have opened to a port.
     *
     * @param programs the names of their executable files, without a directory
     */
    public static Set<Connection> connectionsOf(Set<String> programs, int remotePort) throws IOException {
        Map<String, Connection> sockets = new HashMap<>();
        TcpConnections.establishedTo(remotePort, Listeners.MAX_SOCKETS)
                .forEach((inode, connection) -> sockets.put(linkTarget(inode), connection));
        Set<Connection> found = new HashSet<>();
        if (!sockets.isEmpty()) {
            try (DirectoryStream<Path> processes = processes()) {
                for (Path process : processes) {
                    if (programs.contains(programOf(process))) {
                        heldBy(process, sockets.keySet())
                                .forEach(held -> found.add(Objects.requireNonNull(sockets.get(held))));
                    }
                }
            } catch (DirectoryIteratorException e) {
                throw e.getCause();
            }
        }
        return found;
    }

    /**
     * Returns one of the given addresses at which a process or one of its ancestors has accepted a connection, as sshd
     * has for a login. Unlike SSH_CONNECTION, this survives sudo and su. The first process does not count, because
     * systemd keeps the sockets that it has accepted for any service.
     */
    public static Optional<InetAddress> loginAddress(ProcessHandle process, List<Inet4Address> addresses)
            throws IOException {
        Set<String> sockets = new HashSet<>();
        for (Optional<ProcessHandle> next = Optional.of(process);
                next.isPresent() && next.get().pid() > 1;
                next = next.get().parent()) {
            sockets.addAll(heldBy(Path.of("/proc", Long.toString(next.get().pid())), _ -> true));
        }
        for (InetSocketAddress local :
                TcpConnections.establishedAt(addresses, inode -> sockets.contains(linkTarget(inode)))) {
            if (!TcpConnections.listening(Set.of(local.getPort())).isEmpty()) {
                return Optional.of(local.getAddress());
            }
        }
        return Optional.empty();
    }

    private static String programOf(Path process) {
        String path = target(process.resolve("exe")).replace(DELETED, "");
        return path.substring(path.lastIndexOf('/') + 1);
    }

    /** Lists the directories of all processes. The caller must close the result. */
    @MustBeClosed
    static DirectoryStream<Path> processes() throws IOException {
        return Files.newDirectoryStream(Path.of("/proc"), "[0-9]*");
    }

    /** Returns the target of the link in /proc/PID/fd for the socket with this inode number. */
    static String linkTarget(long inode) {
        return "socket:[" + inode + "]";
    }

    /** Returns those of the sockets, given as {@link #linkTarget}, that a process has open. */
    static List<String> heldBy(Path process, Set<String> sockets) {
        return heldBy(process, sockets::contains);
    }

    private static List<String> heldBy(Path process, Predicate<String> filter) {
        List<String> held = new ArrayList<>();
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(process.resolve("fd"))) {
            for (Path descriptor : descriptors) {
                String target = target(descriptor);
                if (filter.test(target)) {
                    held.add(target);
                }
            }
        } catch (IOException | DirectoryIteratorException _) {
            return List.copyOf(held); // The process has exited, or belongs to another user.
        }
        return List.copyOf(held);
    }

    private static String target(Path link) {
        try {
            return Files.readSymbolicLink(link).toString();
        } catch (IOException _) {
            return ""; // The descriptor has been closed, or the process has exited or belongs to another user.
        }
    }
}

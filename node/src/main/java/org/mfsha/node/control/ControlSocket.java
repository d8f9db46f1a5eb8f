package org.mfsha.node.control;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import jdk.net.ExtendedSocketOptions;
import jdk.net.UnixDomainPrincipal;

/** Binds the control socket and checks the credentials of its clients. */
final class ControlSocket {
    private static final int BACKLOG = 16;

    private ControlSocket() {}

    /** Binds the socket with mode 0600. Replaces a stale socket file; any other existing file is an error. */
    static ServerSocketChannel bind(Path path) throws IOException {
        removeStale(path);
        ServerSocketChannel channel = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            channel.bind(UnixDomainSocketAddress.of(path), BACKLOG);
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-------"));
            return channel;
        } catch (IOException e) {
            channel.close();
            throw new IOException("could not listen on " + path + ": " + e.getMessage(), e);
        }
    }

    private static void removeStale(Path path) throws IOException {
        if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        if (!Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                .isOther()) {
            throw new IOException(path + " exists and is not a socket: set CONTROL_SOCKET to another path");
        }
        if (isListening(path)) {
            throw new IOException("another mfsha agent is listening on " + path + ": stop it first");
        }
        Files.delete(path);
    }

    private static boolean isListening(Path path) {
        try (SocketChannel probe = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
            return probe.isConnected();
        } catch (IOException e) {
            // Connection refused: the file was left by a process that has exited.
            return false;
        }
    }

    /**
     * Returns whether the client is root or this process's user. The file mode enforces the same, but is set only after
     * the bind; this check covers the interval between the two.
     */
    static boolean isAuthorized(SocketChannel peer) throws IOException {
        UnixDomainPrincipal principal = peer.getOption(ExtendedSocketOptions.SO_PEERCRED);
        String user = principal.user().getName();
        return user.equals("root") || user.equals(System.getProperty("user.name"));
    }
}

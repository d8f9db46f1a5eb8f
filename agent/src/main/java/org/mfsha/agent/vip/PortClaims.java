package org.mfsha.agent.vip;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.mfsha.linux.net.TcpConnections;

/**
 * Keeps the kernel from giving mfsmaster's ports to outgoing connections, which it can do if they are within
 * {@code net.ipv4.ip_local_port_range}. Thread-safe.
 *
 * <p>mfsmaster binds with SO_REUSEADDR (matomlserv.c, matomlserv_init; 3.0.117 to 4.59.2). That fails if a socket has
 * the port at an overlapping address, and either listens or lacks that option, even in TIME_WAIT (Linux,
 * inet_connection_sock.c, inet_bind_conflict). A claim is a socket that is bound with the option and never listens. So
 * it does not obstruct mfsmaster, but the kernel no longer chooses its port.
 */
final class PortClaims implements Closeable {
    private static final Logger LOG = System.getLogger(PortClaims.class.getName());

    @GuardedBy("this")
    private final Map<Integer, SocketChannel> claims = new HashMap<>();

    @GuardedBy("this")
    private boolean closed;

    /** Claims a port at all addresses. Returns false if another socket prevents that. */
    synchronized boolean claim(int port) throws IOException {
        if (closed || claims.containsKey(port)) {
            return true;
        }
        SocketChannel socket = SocketChannel.open(StandardProtocolFamily.INET);
        try {
            claims.put(
                    port,
                    socket.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(new InetSocketAddress(port)));
            return true;
        } catch (BindException _) {
            return false;
        } finally {
            if (!claims.containsKey(port)) {
                socket.close();
            }
        }
    }

    /**
     * Claims a port, and resets the connections that have got it before the claim. Leaves a port alone if a program
     * listens on it.
     *
     * @return false if a socket that does not listen still has the port
     */
    synchronized boolean claimByForce(int port) throws IOException {
        if (claim(port) || !TcpConnections.listening(Set.of(port)).isEmpty()) {
            return true;
        }
        try {
            if (TcpConnections.resetAt(port) > 0) {
                LOG.log(
                        Level.WARNING,
                        "reset an outgoing connection with the local port {0}, which mfsmaster needs: add its ports to"
                                + " net.ipv4.ip_local_reserved_ports",
                        Integer.toString(port));
            }
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not free port {0}: {1}", Integer.toString(port), e.getMessage());
        }
        return claim(port);
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        for (SocketChannel socket : claims.values()) {
            socket.close();
        }
    }
}

package org.mfsha.agent.vip;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.net.BindException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.linux.net.TcpConnections;

/** Lets the readiness test listen on mfsmaster's client port, except while a takeover needs it. Thread-safe. */
final class ClientPort {
    private final List<Inet4Address> virtualIps;
    private final int port;

    @GuardedBy("this")
    private Optional<ServerSocketChannel> testListener = Optional.empty();

    private volatile boolean reserved;

    ClientPort(List<Inet4Address> virtualIps, int port) {
        this.virtualIps = virtualIps;
        this.port = port;
    }

    /** Ends a running test, and prevents further tests until {@link #release}. */
    synchronized void reserve() throws IOException {
        reserved = true;
        closeListener();
    }

    void release() {
        reserved = false;
    }

    boolean isReserved() {
        return reserved;
    }

    /**
     * Listens at one of this host's own addresses.
     *
     * @throws BindException if the port is reserved or in use
     */
    synchronized ServerSocket listenForTest(InetAddress address) throws IOException {
        if (reserved) {
            throw new BindException("a takeover is in progress");
        }
        closeListener();
        ServerSocketChannel channel = ServerSocketChannel.open(StandardProtocolFamily.INET);
        try {
            testListener = Optional.of(channel.bind(new InetSocketAddress(address, port)));
            return channel.socket();
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** Returns whether another program listens where mfsmaster would. Returns false during a test. */
    synchronized boolean isInUse() throws IOException {
        if (testListener.filter(ServerSocketChannel::isOpen).isPresent()) {
            return false;
        }
        Set<Integer> used = virtualIps.size() > 1
                ? TcpConnections.listening(Set.of(port))
                : TcpConnections.listening(Set.of(port), virtualIps.getFirst());
        return !used.isEmpty();
    }

    @GuardedBy("this")
    private void closeListener() throws IOException {
        if (testListener.isPresent()) {
            testListener.get().close();
        }
    }
}

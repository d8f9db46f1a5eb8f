package org.mfsha.agent.monitoring.http;

import java.io.Closeable;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.node.workers.Failures;

/**
 * Listens on one port at several addresses, of which some come and go. A socket can be bound only while the host has
 * its address. It then stays bound, and receives connections whenever the address is back. Not thread-safe, except for
 * {@link #wake}.
 */
final class HttpListeners implements Closeable {
    private static final int BACKLOG = 64;

    private final int port;
    private final Selector selector;
    private final Map<InetAddress, ServerSocketChannel> bound = new HashMap<>();

    HttpListeners(int port) throws IOException {
        this.port = port;
        this.selector = Selector.open();
    }

    /**
     * Opens the sockets that are missing, and closes those at other addresses.
     *
     * @param required the addresses that the host must have
     * @param optional the addresses that are skipped while the host lacks them
     * @return the error for each address at which it could not listen
     */
    Map<InetAddress, String> update(List<InetAddress> required, List<InetAddress> optional) throws IOException {
        List<InetAddress> wanted = new ArrayList<>(required);
        wanted.addAll(optional);
        for (Map.Entry<InetAddress, ServerSocketChannel> listener : bound.entrySet()) {
            if (!wanted.contains(listener.getKey())) {
                listener.getValue().close();
            }
        }
        bound.keySet().retainAll(wanted);
        Map<InetAddress, String> errors = new LinkedHashMap<>();
        for (InetAddress address : wanted) {
            if (!bound.containsKey(address) && (required.contains(address) || isAssigned(address))) {
                try {
                    bound.put(address, listen(address));
                } catch (IOException e) {
                    errors.put(address, Failures.message(e));
                }
            }
        }
        return errors;
    }

    /** Returns whether it listens at any address. */
    boolean isListening() {
        return !bound.isEmpty();
    }

    /** Returns new connections, in blocking mode; none after the timeout or {@link #wake}. */
    List<Socket> accept(Duration timeout) throws IOException {
        selector.select(timeout.toMillis());
        List<Socket> accepted = new ArrayList<>();
        try {
            for (SelectionKey key : selector.selectedKeys()) {
                SocketChannel connection = ((ServerSocketChannel) key.channel()).accept();
                if (connection != null) {
                    accepted.add(connection.socket());
                }
            }
        } catch (IOException e) {
            if (accepted.isEmpty()) { // Otherwise the caller must get them, and the next call fails again.
                throw e;
            }
        }
        selector.selectedKeys().clear();
        return accepted;
    }

    /** Ends the current or the next wait in {@link #accept}. Never blocks. */
    void wake() {
        selector.wakeup();
    }

    private static boolean isAssigned(InetAddress address) {
        try (SocketChannel probe = SocketChannel.open(family(address))) {
            probe.bind(new InetSocketAddress(address, 0));
            return true;
        } catch (IOException | UnsupportedOperationException _) {
            return false; // The host lacks the address, or IPv6. The next update tries again.
        }
    }

    private ServerSocketChannel listen(InetAddress address) throws IOException {
        ServerSocketChannel channel;
        try {
            channel = ServerSocketChannel.open(family(address));
        } catch (UnsupportedOperationException e) {
            throw new IOException("IPv6 is not available on this host", e);
        }
        try {
            channel.bind(new InetSocketAddress(address, port), BACKLOG);
            channel.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
            return channel;
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** On an IPv6 socket, Java would treat 0.0.0.0 as including all IPv6 addresses, which are often public. */
    private static StandardProtocolFamily family(InetAddress address) {
        return address instanceof Inet4Address ? StandardProtocolFamily.INET : StandardProtocolFamily.INET6;
    }

    @Override
    public void close() throws IOException {
        selector.close();
        for (ServerSocketChannel channel : bound.values()) {
            channel.close();
        }
    }
}

package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.io.InputStream;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.OptionalInt;

/** A {@link PacketChannel.Connection} over a plain TCP socket. */
final class TcpConnection implements PacketChannel.Connection {
    private static final int LOOPBACK_TIMEOUT_MILLIS = 100;

    private final Socket socket;
    private final String peer;
    private final InputStream input;

    TcpConnection(Socket socket) throws IOException {
        this.socket = socket;
        this.peer = String.valueOf(socket.getRemoteSocketAddress());
        this.input = socket.getInputStream();
    }

    static TcpConnection open(Route route, int timeoutMillis) throws IOException {
        Socket socket = new Socket();
        try {
            if (!route.source().isAnyLocalAddress()) {
                socket.bind(new InetSocketAddress(route.source(), 0));
            }
            socket.setTcpNoDelay(true);
            socket.connect(route.master(), timeoutMillis);
            return new TcpConnection(socket);
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    /**
     * Connects to a master on this host. The connection cannot reach another host that has taken the address over. Some
     * firewalls admit 127.0.0.1 only to 127.0.0.0/8. They admit the master's own address as part of its network.
     */
    static TcpConnection openLocally(InetSocketAddress master, Duration timeout) throws IOException {
        int millis = Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE);
        try {
            return open(
                    new Route(Inet4Address.ofLiteral("127.0.0.1"), master), Math.min(millis, LOOPBACK_TIMEOUT_MILLIS));
        } catch (IOException _) {
            return open(new Route(master.getAddress(), master), millis);
        }
    }

    @Override
    public OptionalInt read(byte[] into, int offset, int length, int timeoutMillis) throws IOException {
        if (timeoutMillis == 0 && input.available() == 0) {
            return OptionalInt.empty(); // The shortest socket timeout is one millisecond.
        }
        try {
            socket.setSoTimeout(Math.max(1, timeoutMillis));
            return OptionalInt.of(Math.max(0, input.read(into, offset, length)));
        } catch (SocketTimeoutException _) {
            return OptionalInt.empty();
        }
    }

    @Override
    public void write(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    void shutdownOutput() throws IOException {
        socket.shutdownOutput();
    }

    @Override
    public boolean hasInput() {
        try {
            return input.available() > 0;
        } catch (IOException _) {
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    @Override
    public String toString() {
        return peer;
    }
}

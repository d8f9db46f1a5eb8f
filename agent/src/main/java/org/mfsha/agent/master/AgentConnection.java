package org.mfsha.agent.master;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.OptionalInt;
import org.mfsha.linux.net.Interposer;
import org.mfsha.linux.net.StreamSocket;
import org.mfsha.moosefs.wire.PacketChannel;

/** Adapts the socket of {@link Interposer#connectAs} to blocking calls with timeouts. Not thread-safe. */
public final class AgentConnection implements PacketChannel.Connection {
    private static final int BUFFER_BYTES = 64 * 1024;

    private final StreamSocket socket;
    private final Duration writeTimeout;
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);

    /** Takes over the socket, and closes it with this connection. */
    public AgentConnection(StreamSocket socket, Duration writeTimeout) {
        this.socket = socket;
        this.writeTimeout = writeTimeout;
    }

    @Override
    public OptionalInt read(byte[] into, int offset, int length, int timeoutMillis) throws IOException {
        boolean readable = socket.descriptor().awaitReadable(Duration.ofMillis(timeoutMillis));
        int count = readable ? socket.read(buffer.clear().limit(Math.min(length, BUFFER_BYTES))) : 0;
        if (count <= 0) {
            return count == 0 ? OptionalInt.empty() : OptionalInt.of(0);
        }
        buffer.flip().get(into, offset, count);
        return OptionalInt.of(count);
    }

    @Override
    public void write(byte[] bytes) throws IOException {
        for (int sent = 0; sent < bytes.length; ) {
            if (!socket.descriptor().awaitWritable(writeTimeout)) {
                throw new SocketTimeoutException("mfsmaster does not read the agent's requests");
            }
            sent += socket.write(buffer.clear()
                    .put(bytes, sent, Math.min(bytes.length - sent, BUFFER_BYTES))
                    .flip());
        }
    }

    @Override
    public boolean hasInput() {
        try {
            return socket.descriptor().awaitReadable(Duration.ZERO);
        } catch (IOException _) {
            return false; // The next read reports the error.
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    @Override
    public String toString() {
        return "mfsmaster";
    }
}

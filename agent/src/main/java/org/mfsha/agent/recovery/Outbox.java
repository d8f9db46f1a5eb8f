package org.mfsha.agent.recovery;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.mfsha.linux.net.StreamSocket;
import org.mfsha.moosefs.wire.Packet;

/**
 * Buffers the outgoing bytes of one socket. A message that is added while a long message is being streamed is deferred
 * until the stream ends. Not thread-safe.
 */
final class Outbox {
    private static final int INITIAL_BYTES = 128;

    private ByteBuffer ready = ByteBuffer.allocate(INITIAL_BYTES);
    private ByteBuffer deferred = ByteBuffer.allocate(0);
    private boolean streaming;

    void add(Packet packet) {
        int bytes = 8 + packet.payload().length;
        if (streaming) {
            deferred = ensureCapacity(deferred, bytes);
        } else {
            ready = ensureCapacity(ready, bytes);
        }
        (streaming ? deferred : ready)
                .putInt(packet.type())
                .putInt(packet.payload().length)
                .put(packet.payload());
    }

    void stream(ByteBuffer bytes) {
        streaming = true;
        ready = ensureCapacity(ready, bytes.remaining()).put(bytes);
    }

    void endStream() {
        stream(deferred.flip());
        deferred = ByteBuffer.allocate(0);
        streaming = false;
    }

    /** Writes as much as the socket accepts, through a direct buffer. Returns the number of bytes. */
    int flush(StreamSocket socket, ByteBuffer direct) throws IOException {
        int written = 0;
        boolean full = false;
        while (!full && written < ready.position()) {
            direct.clear().put(ready.slice(written, Math.min(ready.position() - written, direct.capacity())));
            written += socket.write(direct.flip());
            full = direct.hasRemaining();
        }
        if (written > 0) {
            ready.flip().position(written);
            ready = ready.hasRemaining() || ready.capacity() == INITIAL_BYTES
                    ? ready.compact()
                    : ByteBuffer.allocate(INITIAL_BYTES);
        }
        return written;
    }

    /** Returns the number of bytes that are ready to be written, excluding deferred messages. */
    int readyBytes() {
        return ready.position();
    }

    int retainedBytes() {
        return ready.capacity() + deferred.capacity();
    }

    private static ByteBuffer ensureCapacity(ByteBuffer buffer, int bytes) {
        return buffer.remaining() >= bytes
                ? buffer
                : ByteBuffer.allocate(Math.max(2 * buffer.capacity(), buffer.position() + bytes))
                        .put(buffer.flip());
    }
}

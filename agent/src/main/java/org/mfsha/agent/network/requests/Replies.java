package org.mfsha.agent.network.requests;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.OptionalInt;
import org.mfsha.agent.network.messages.PeerCodec;
import org.mfsha.agent.network.transport.StreamServer;
import org.mfsha.core.NodeId;

/** Reads what a {@link ReplyWriter} has written. The timeouts of the connection limit each wait. Not thread-safe. */
public final class Replies<R extends Record> implements Closeable {
    /** Protects the heap. */
    private static final int MAX_BYTES = StreamServer.MAX_BODY_BYTES;

    private final NodeId node;
    private final RequestType<?, R> type;
    private final InputStream in;

    Replies(NodeId node, RequestType<?, R> type, InputStream in) {
        this.node = node;
        this.type = type;
        this.in = in;
    }

    /**
     * Returns the next reply, and skips the keep-alives before it.
     *
     * @throws IOException also if there is no further reply, or it is invalid
     */
    public R next() throws IOException {
        int length;
        do {
            length = readLength().orElseThrow(this::truncated);
        } while (length == 0);
        if (length < 0 || length > MAX_BYTES) {
            throw new IOException(
                    "the reply of " + node + " to request " + type.name() + " exceeds " + MAX_BYTES + " bytes");
        }
        byte[] encoded = in.readNBytes(length);
        if (encoded.length < length) {
            throw truncated();
        }
        return PeerCodec.decode(type.reply(), encoded);
    }

    /** Returns the next reply, and waits for the end of the stream, so that the server sees no reset connection. */
    R last() throws IOException {
        R reply = next();
        in.transferTo(OutputStream.nullOutputStream());
        return reply;
    }

    /** Waits for a keep-alive after the last reply. Returns false if the server has ended the request instead. */
    public boolean awaitKeepAlive() throws IOException {
        return readLength().equals(OptionalInt.of(0));
    }

    /** Returns the raw data that follows the last reply. */
    public InputStream attachment() {
        return in;
    }

    private OptionalInt readLength() throws IOException {
        byte[] bytes = in.readNBytes(Integer.BYTES);
        return bytes.length < Integer.BYTES
                ? OptionalInt.empty()
                : OptionalInt.of(ByteBuffer.wrap(bytes).getInt());
    }

    private EOFException truncated() {
        return new EOFException(node + " ended request " + type.name() + " without a complete reply");
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}

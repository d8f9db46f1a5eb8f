package org.mfsha.agent.cluster.rpc;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;

/** Reads lines of UTF-8 text of limited length from a channel. Not thread-safe. */
final class LineReader {
    private final ReadableByteChannel channel;
    private final int maxBytes;
    private final ByteBuffer buffer = ByteBuffer.allocate(4096).limit(0);

    LineReader(ReadableByteChannel channel, int maxBytes) {
        this.channel = channel;
        this.maxBytes = maxBytes;
    }

    /**
     * Returns the next line, without the newline.
     *
     * @throws ProtocolException if the line is too long or is not terminated
     */
    String next() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        while (buffer.hasRemaining() || fill()) {
            byte next = buffer.get();
            if (next == '\n') {
                return line.toString(StandardCharsets.UTF_8);
            }
            line.write(next);
            if (line.size() > maxBytes) {
                throw new ProtocolException("line exceeds " + maxBytes + " bytes");
            }
        }
        throw new ProtocolException("connection closed before the end of the line");
    }

    private boolean fill() throws IOException {
        int read = channel.read(buffer.clear());
        buffer.flip();
        return read >= 0;
    }
}

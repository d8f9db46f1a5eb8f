package org.mfsha.linux.zstd;

import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;

/**
 * Decompresses a stream of Zstandard frames. A truncated frame or a checksum mismatch causes an exception, so data that
 * was read to the end is intact. Not thread-safe.
 */
public final class ZstdInput extends InputStream {
    /**
     * Limits the window to 8 MiB. mfsha writes with a window log of 19, but a manually recompressed file may use more.
     */
    private static final int MAX_WINDOW_LOG = 23;

    private final InputStream source;
    private final ZstdDecompressCtx context;
    private final Arena arena;
    private final ByteBuffer in;
    private final ByteBuffer out;
    private final byte[] block = new byte[Library.BUFFER_BYTES];
    private boolean inFrame;
    private boolean closed;

    /**
     * Creates a decompressing stream.
     *
     * @param source the stream of compressed bytes; closed together with this stream
     * @throws IOException if the native library cannot be loaded
     */
    @SuppressWarnings("MustBeClosedChecker") // The method close releases the arena.
    public ZstdInput(InputStream source) throws IOException {
        Library.load();
        this.source = source;
        this.context = new ZstdDecompressCtx().setLongMax(MAX_WINDOW_LOG);
        this.arena = Arena.ofConfined();
        this.in = Library.newBuffer(arena).limit(0);
        this.out = Library.newBuffer(arena).limit(0);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        while (!out.hasRemaining()) {
            if (!decode()) {
                return -1;
            }
        }
        int count = Math.min(length, out.remaining());
        out.get(bytes, offset, count);
        return count;
    }

    /** Decompresses the next block of input. Returns false at the end of the stream. */
    private boolean decode() throws IOException {
        boolean mayHaveOutput = inFrame && out.limit() == out.capacity();
        if (!in.hasRemaining() && !mayHaveOutput) {
            int read = source.read(block, 0, block.length);
            if (read < 0) {
                if (inFrame) {
                    throw new EOFException("zstd: the compressed data is truncated");
                }
                return false;
            }
            in.clear().put(block, 0, read).flip();
        }
        try {
            inFrame = !context.decompressDirectByteBufferStream(out.clear(), in);
            return true;
        } catch (ZstdException e) {
            throw new IOException("zstd: " + e.getMessage(), e);
        } finally {
            out.flip();
        }
    }

    @Override
    public void close() throws IOException {
        if (!closed) {
            closed = true;
            try (source;
                    arena) {
                context.close();
            }
        }
    }
}

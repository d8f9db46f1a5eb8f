package org.mfsha.linux.zstd;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Decompresses a stream of Zstandard frames. A truncated frame or a checksum mismatch causes an exception, so data that
 * was read to the end is intact. Not thread-safe.
 */
public final class ZstdInput extends InputStream {
    /**
     * Limits the window to 8 MiB. mfsha writes with a window log of 19, but a manually recompressed file may use more.
     */
    private static final int MAX_WINDOW_LOG = 23;

    private static final int PARAMETER_MAX_WINDOW_LOG = 100;

    private final InputStream source;
    private final Library library = Library.get();
    private final Arena arena = Arena.ofConfined();
    private final Buffer in = new Buffer(arena);
    private final Buffer out = new Buffer(arena);
    private final byte[] block = new byte[Buffer.BYTES];
    private final MemorySegment context;
    private int consumed;
    private boolean inFrame;
    private boolean closed;

    /**
     * Creates a decompressing stream.
     *
     * @param source the stream of compressed bytes; closed together with this stream
     * @throws IOException if libzstd is not installed
     */
    public ZstdInput(InputStream source) throws IOException {
        this.source = source;
        this.context = library.newDecompressor();
        library.setDecompressor(context, PARAMETER_MAX_WINDOW_LOG, MAX_WINDOW_LOG);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        while (consumed == out.position()) {
            if (!decode()) {
                return -1;
            }
        }
        int count = Math.min(length, out.position() - consumed);
        out.copy(consumed, bytes, offset, count);
        consumed += count;
        return count;
    }

    /** Decompresses the next block of input. Returns false at the end of the stream. */
    private boolean decode() throws IOException {
        boolean wasFull = out.position() == Buffer.BYTES;
        if (in.isExhausted() && !(inFrame && wasFull)) {
            int read = source.read(block, 0, block.length);
            if (read < 0) {
                if (inFrame) {
                    throw new EOFException("zstd: the compressed data is truncated");
                }
                return false;
            }
            in.fill(block, 0, read);
        }
        out.clear();
        consumed = 0;
        inFrame = library.decompress(context, out.struct(), in.struct()) != 0;
        return true;
    }

    @Override
    public void close() throws IOException {
        if (!closed) {
            closed = true;
            try (source;
                    arena) {
                library.freeDecompressor(context);
            }
        }
    }
}

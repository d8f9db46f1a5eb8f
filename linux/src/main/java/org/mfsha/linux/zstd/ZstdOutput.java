package org.mfsha.linux.zstd;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Compresses a stream into a single Zstandard frame with a checksum. Uses about 2 MiB of native memory (measured with a
 * window of 2^{@value #WINDOW_LOG} bytes and level {@value #LEVEL}). Not thread-safe.
 */
public final class ZstdOutput extends OutputStream {
    /**
     * Repetitions in changelogs are close together. A larger window gains little and costs memory in both compression
     * and decompression.
     */
    private static final int WINDOW_LOG = 19;

    private static final int LEVEL = 3;

    private static final int PARAMETER_LEVEL = 100;
    private static final int PARAMETER_WINDOW_LOG = 101;
    private static final int PARAMETER_CHECKSUM = 201;
    private static final int CONTINUE = 0;
    private static final int END = 2;

    private final OutputStream target;
    private final Library library = Library.get();
    private final Arena arena = Arena.ofConfined();
    private final Buffer in = new Buffer(arena);
    private final Buffer out = new Buffer(arena);
    private final byte[] block = new byte[Buffer.BYTES];
    private final MemorySegment context;
    private boolean closed;

    /**
     * Creates a compressing stream and starts a frame.
     *
     * @param target the stream that receives the compressed bytes; closed together with this stream
     * @throws IOException if libzstd is not installed
     */
    public ZstdOutput(OutputStream target) throws IOException {
        this.target = target;
        this.context = library.newCompressor();
        library.setCompressor(context, PARAMETER_LEVEL, LEVEL);
        library.setCompressor(context, PARAMETER_WINDOW_LOG, WINDOW_LOG);
        library.setCompressor(context, PARAMETER_CHECKSUM, 1);
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        if (closed) {
            throw new IOException("zstd: the stream is closed");
        }
        for (int done = 0; done < length; ) {
            done += in.fill(bytes, offset + done, length - done);
            while (!in.isExhausted()) {
                compressAndWrite(CONTINUE);
            }
        }
    }

    /** Finishes the frame and closes the underlying stream. */
    @Override
    public void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        try (target;
                arena) {
            try {
                in.fill(block, 0, 0);
                while (compressAndWrite(END) != 0) {
                    // Repeat until the frame is completely flushed.
                }
            } finally {
                library.freeCompressor(context);
            }
        }
    }

    private long compressAndWrite(int directive) throws IOException {
        out.clear();
        long remaining = library.compress(context, out.struct(), in.struct(), directive);
        out.copy(0, block, 0, out.position());
        target.write(block, 0, out.position());
        return remaining;
    }
}

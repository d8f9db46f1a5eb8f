package org.mfsha.linux.zstd;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdException;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;

/** Compresses a stream into a single Zstandard frame with a checksum. Not thread-safe. */
public final class ZstdOutput extends OutputStream {
    /**
     * Repetitions in changelogs are close together. A larger window gains little and costs memory in both compression
     * and decompression.
     */
    private static final int WINDOW_LOG = 19;

    private static final int LEVEL = 3;

    private final OutputStream target;
    private final ZstdCompressCtx context;
    private final Arena arena;
    private final ByteBuffer in;
    private final ByteBuffer out;
    private final byte[] block = new byte[Library.BUFFER_BYTES];
    private boolean closed;

    /**
     * Creates a compressing stream and starts a frame.
     *
     * @param target the stream that receives the compressed bytes; closed together with this stream
     * @throws IOException if the native library cannot be loaded
     */
    @SuppressWarnings("MustBeClosedChecker") // The method close releases the arena.
    public ZstdOutput(OutputStream target) throws IOException {
        Library.load();
        this.target = target;
        this.context =
                new ZstdCompressCtx().setLevel(LEVEL).setWindowLog(WINDOW_LOG).setChecksum(true);
        this.arena = Arena.ofConfined();
        this.in = Library.newBuffer(arena);
        this.out = Library.newBuffer(arena);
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
        for (int done = 0; done < length; done += in.limit()) {
            in.clear()
                    .put(bytes, offset + done, Math.min(length - done, in.capacity()))
                    .flip();
            while (in.hasRemaining()) {
                compressAndWrite(EndDirective.CONTINUE);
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
                arena;
                context) {
            in.limit(0);
            while (!compressAndWrite(EndDirective.END)) {
                // Repeat until the frame is completely flushed.
            }
        }
    }

    /** Returns whether all output has been flushed. */
    private boolean compressAndWrite(EndDirective directive) throws IOException {
        try {
            boolean flushed = context.compressDirectByteBufferStream(out.clear(), in, directive);
            int count = out.position();
            out.get(0, block, 0, count);
            target.write(block, 0, count);
            return flushed;
        } catch (ZstdException e) {
            throw new IOException("zstd: " + e.getMessage(), e);
        }
    }
}

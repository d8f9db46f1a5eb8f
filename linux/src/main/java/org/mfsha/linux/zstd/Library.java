package org.mfsha.linux.zstd;

import com.github.luben.zstd.util.Native;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;

/** Loads zstd-jni's native library, and allocates the buffers that it works on. Thread-safe. */
final class Library {
    /** The size that libzstd recommends for both directions (ZSTD_CStreamInSize, ZSTD_DStreamOutSize). */
    static final int BUFFER_BYTES = 128 * 1024;

    private Library() {}

    /** Loads the library, unless it is loaded already. */
    static void load() throws IOException {
        try {
            Native.load();
        } catch (LinkageError e) {
            throw new IOException("could not load the compression library; reinstall mfsha: " + e.getMessage(), e);
        }
    }

    /** Returns a direct buffer, which is released with the arena. */
    static ByteBuffer newBuffer(Arena arena) {
        return arena.allocate(BUFFER_BYTES).asByteBuffer();
    }
}

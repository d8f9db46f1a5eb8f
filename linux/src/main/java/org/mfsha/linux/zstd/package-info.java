/**
 * Zstandard compression, using the system's {@code libzstd.so.1}. {@link org.mfsha.linux.zstd.ZstdOutput} compresses a
 * stream and {@link org.mfsha.linux.zstd.ZstdInput} decompresses it. They write and read ordinary {@code .zst} files,
 * which the {@code zstd} program can process without mfsha.
 *
 * <p>Memory use does not depend on the size of the stream: the window is small (see
 * {@link org.mfsha.linux.zstd.ZstdOutput}), the buffers are 128 KiB, and a stream that needs a window of more than 8
 * MiB is rejected. Each frame ends with a checksum of its content.
 */
package org.mfsha.linux.zstd;

/**
 * Zstandard compression, using zstd-jni. {@link org.mfsha.linux.zstd.ZstdOutput} compresses a stream and
 * {@link org.mfsha.linux.zstd.ZstdInput} decompresses it. They write and read ordinary {@code .zst} files, which the
 * {@code zstd} program can process without mfsha.
 *
 * <p>Memory use does not depend on the size of the stream: the window is small, the buffers are 128 KiB, and a stream
 * that needs a window of more than 8 MiB is rejected. Each frame ends with a checksum of its content.
 *
 * <p>zstd-jni's own streams are not used, because the JVM cannot collect garbage while they compress a block. The
 * archive's thread has the lowest priority, so on a busy host it would stop the renewals of the lease for as long as
 * it waits for the CPU. Only JNI calls on direct buffers avoid that. {@code bin/mfsha} therefore disables multi-release
 * JARs, which would replace these calls with critical downcalls. It also names the installed native library, which
 * zstd-jni would otherwise unpack into a temporary directory that may be mounted with {@code noexec}.
 */
package org.mfsha.linux.zstd;

package org.mfsha.lab;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Describes the generated contents of a lab: {@code files} files of one chunk each, with two copies of every chunk.
 *
 * <p>The chunkservers register all copies with the master, so registration takes as long as in production. Only the
 * chunks of the {@linkplain #samples() sample files} exist on disk. The other files support metadata operations, but
 * reading or writing them fails and eventually makes the chunkserver mark its disk as damaged. For the same reason, the
 * chunk tester is disabled in such a lab, and usually {@linkplain #replicates() replication}. Files that are created
 * later are ordinary files.
 *
 * <p>Files are numbered from 1, and file {@code n} has the chunk with id {@code n}. Immutable.
 *
 * @param files number of files; 0 for an empty file system, otherwise at least 2
 * @param chunkservers number of chunkservers; at least {@link #COPIES} unless the file system is empty
 */
public record Installation(long files, int chunkservers) {
    /** Copies of each chunk: the default goal of a new MooseFS file system. */
    public static final int COPIES = 2;

    /** The length of every generated file. */
    public static final int FILE_BYTES = 1000;

    static final int FILES_PER_DIRECTORY = 1000;

    private static final int MIN_SAMPLES = 5000;

    /** Larger installations take longer to recover, so a load on cold files needs more samples there. */
    private static final int FILES_PER_SAMPLE = 500;

    /** Returns the path of a file, relative to the mount point. */
    public static String path(long file) {
        return "d" + (file - 1) / FILES_PER_DIRECTORY + "/f" + file;
    }

    /** Returns the first bytes of a sample file: its number and a line feed. The rest of the file is zeros. */
    public static byte[] content(long file) {
        return (file + "\n").getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * Returns the distance between two sample files, at least 2. A file is a sample if its number is a multiple of it.
     */
    public long sampleInterval() {
        return Math.clamp(files / MIN_SAMPLES, 2, FILES_PER_SAMPLE);
    }

    /** Returns the numbers of the files that can be read and written, in ascending order. */
    public List<Long> samples() {
        long interval = sampleInterval();
        return LongStream.rangeClosed(1, files / interval)
                .mapToObj(index -> index * interval)
                .toList();
    }

    /**
     * Returns whether replication stays enabled: if every chunkserver has every generated chunk, none of them is ever
     * copied. Without replication, MooseFS 4 refuses forever to write a chunk that lacks a copy
     * (chunk_prepare_to_modify in chunks.c).
     */
    boolean replicates() {
        return chunkservers == COPIES;
    }

    /**
     * Tests whether a chunkserver, counted from 0, has a copy of a chunk. The two copies are on pseudo-random servers.
     */
    boolean hasCopy(int chunkserver, long chunk) {
        long hash = chunk * 0x9E3779B97F4A7C15L;
        int first = (int) (hash >>> 44) % chunkservers;
        int distance = 1 + (int) ((hash >>> 24) & 0xFFFFF) % (chunkservers - 1);
        return chunkserver == first || chunkserver == (first + distance) % chunkservers;
    }
}

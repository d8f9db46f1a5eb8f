package org.mfsha.lab.load;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.mfsha.lab.load.FileOperation.Kind;

/**
 * Records the versions of a sparse file that one writer changes, and compares them with the data of the file or of a
 * snapshot. Does no I/O. Thread-safe.
 *
 * <p>Each chunk begins with two blocks, and a write replaces only one of them. The other one shows whether the chunk
 * has kept its old data.
 */
final class ImageHistory {
    static final int CHUNKS = 4;
    static final int BLOCKS_PER_CHUNK = 2;
    static final int BLOCKS = CHUNKS * BLOCKS_PER_CHUNK;
    static final int BLOCK_BYTES = 4096;
    private static final long CHUNK_BYTES = 64L << 20;
    private static final byte[] ZEROS = new byte[BLOCK_BYTES];

    private final String path;

    /** The blocks after each change. The last version may belong to a change that is in progress. */
    private final List<List<Block>> versions = new ArrayList<>();

    private int completed;

    /** The data that a change has stored in a block. Later versions share the object. */
    private static final class Block {
        final FileOperation operation;
        final byte[] data;
        final long startNanos = System.nanoTime();
        volatile long acknowledgedNanos = startNanos;

        /** Whether the change has failed or its loss has been reported, so that any data is accepted. */
        volatile boolean indeterminate;

        Block(FileOperation operation, byte[] data) {
            this.operation = operation;
            this.data = data;
        }
    }

    /** Consecutive versions of the file, any of which a reader may see. */
    static final class Versions {
        private final List<List<Block>> versions;

        private Versions(List<List<Block>> versions) {
            this.versions = List.copyOf(versions);
        }

        /** Returns the lost change if the data of a block matches no version. Each change is returned only once. */
        Optional<Anomaly> check(String readPath, int block, byte[] data) {
            if (versions.stream()
                    .map(version -> version.get(block))
                    .anyMatch(expected -> expected.indeterminate || Arrays.equals(expected.data, data))) {
                return Optional.empty();
            }
            Block lost = versions.getFirst().get(block);
            lost.indeterminate = true;
            String finding = readPath + " has " + (Arrays.equals(data, ZEROS) ? "zeros" : "other data") + " in block "
                    + block % BLOCKS_PER_CHUNK + " of chunk " + block / BLOCKS_PER_CHUNK;
            return Optional.of(new Anomaly(lost.operation, lost.startNanos, lost.acknowledgedNanos, finding));
        }
    }

    /** @param path of an empty file, relative to the mount point */
    ImageHistory(String path) {
        this.path = path;
        versions.add(Collections.nCopies(BLOCKS, new Block(FileOperation.on(Kind.CREATE, path), ZEROS)));
    }

    String path() {
        return path;
    }

    /** Returns the position of a block in the file, in bytes. */
    static long offset(int block) {
        return block / BLOCKS_PER_CHUNK * CHUNK_BYTES + (long) (block % BLOCKS_PER_CHUNK) * BLOCK_BYTES;
    }

    /** Records the start of a write. The caller must call {@link #complete} before the next change. */
    FileOperation startWrite(int block, byte[] data) {
        return start(Kind.OVERWRITE, block, block + 1, data);
    }

    /** Like {@link #startWrite}, for a truncation that keeps this number of blocks. */
    FileOperation startTruncation(int blocks) {
        return start(Kind.TRUNCATE, blocks, BLOCKS, ZEROS);
    }

    private synchronized FileOperation start(Kind kind, int from, int to, byte[] data) {
        FileOperation operation = FileOperation.on(kind, path);
        List<Block> version = new ArrayList<>(versions.getLast());
        for (int block = from; block < to; block++) {
            version.set(block, new Block(operation, data));
        }
        versions.add(version);
        return operation;
    }

    /** Records the end of the change that is in progress. */
    synchronized void complete(boolean acknowledged) {
        List<Block> before = versions.get(completed++);
        for (Block block : versions.getLast()) {
            if (!before.contains(block)) {
                block.acknowledgedNanos = System.nanoTime();
                block.indeterminate = !acknowledged;
            }
        }
    }

    /** Returns the number of completed changes. */
    synchronized int completed() {
        return completed;
    }

    /** Returns the versions since this number of changes had been completed, including a change in progress. */
    synchronized Versions versionsSince(int changes) {
        return new Versions(versions.subList(changes, versions.size()));
    }
}

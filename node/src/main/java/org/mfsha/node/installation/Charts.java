package org.mfsha.node.installation;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Optional;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.storage.Ownership;

/**
 * Keeps this node's copy of the data behind MooseFS's charts. mfsmaster saves it once per hour, and reads it after the
 * changelog (chartsdata.c, init.h; 3.0.117 and 4.59.2), so it can be replaced while a standby waits. mfsmaster ignores
 * a damaged file. The modification time identifies a version. Only one thread may call {@link #collectFrom} and
 * {@link #replace}; the other methods are thread-safe, and do not wait for these.
 */
public final class Charts {
    static final String NAME = "stats.mfs";

    /** Several times the size that MooseFS 4.59.2 writes. */
    private static final long MAX_BYTES = 64 << 20;

    private static final int BLOCK_BYTES = 8_192;

    /** mfsmaster rewrites the file in place, so a more recent one may be incomplete. */
    private static final long WRITE_MILLIS = 2_000;

    private final Path file;

    /** @param dataPath mfsha's {@code DATA_PATH} */
    public Charts(Path dataPath) {
        this.file = dataPath.resolve(NAME);
    }

    /** Returns the version of this node's copy; 0 if it has none. */
    public long version() throws IOException {
        return versionOf(file);
    }

    private static long versionOf(Path path) throws IOException {
        return Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)
                ? Files.getLastModifiedTime(path, LinkOption.NOFOLLOW_LINKS).toMillis()
                : 0;
    }

    /** Copies the file that an mfsmaster has saved in its data directory, if that is another version. */
    public void collectFrom(Path directory) throws IOException {
        Path saved = directory.resolve(NAME);
        long version = versionOf(saved);
        if (version != 0 && version != version() && Math.abs(System.currentTimeMillis() - version) > WRITE_MILLIS) {
            try (InputStream in = Files.newInputStream(saved, LinkOption.NOFOLLOW_LINKS)) {
                write(in, version, ".new", file, Optional.empty());
            }
        }
    }

    /** Puts this node's copy, if there is one, into the data directory of an mfsmaster that is not serving yet. */
    public synchronized void installInto(Path directory, Ownership ownership) throws IOException {
        long version = version();
        if (version != 0 && version != versionOf(directory.resolve(NAME))) {
            try (InputStream in = Files.newInputStream(file)) {
                write(in, version, ".copy", directory.resolve(NAME), Optional.of(ownership));
            }
        }
    }

    /** Writes the content of this node's copy, which must exist. */
    public void copyTo(OutputStream out) throws IOException {
        Files.copy(file, out);
    }

    /** Replaces this node's copy with another node's. */
    public void replace(long version, InputStream content) throws IOException {
        write(content, version, ".new", file, Optional.empty());
    }

    /** The temporary file is outside the reach of mfsmaster's user. */
    private void write(InputStream in, long version, String suffix, Path target, Optional<Ownership> owner)
            throws IOException {
        Path temporary = file.resolveSibling(NAME + suffix);
        Files.deleteIfExists(temporary);
        try {
            DurableFile.createUnsynced(temporary, DurableFile.DEFAULT_MODE, out -> copyWithinLimit(in, out));
            Files.setLastModifiedTime(temporary, FileTime.fromMillis(version));
            if (owner.isPresent()) {
                owner.get().apply(temporary);
            }
            DurableFile.fsyncFile(temporary);
            DurableFile.move(temporary, target); // The target may be on another file system.
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    private static void copyWithinLimit(InputStream in, OutputStream out) throws IOException {
        byte[] block = new byte[BLOCK_BYTES];
        long total = 0;
        for (int length = in.read(block); length >= 0; length = in.read(block)) {
            total += length;
            if (total >= MAX_BYTES) {
                throw new IOException(NAME + " exceeds " + MAX_BYTES + " bytes");
            }
            out.write(block, 0, length);
        }
    }
}

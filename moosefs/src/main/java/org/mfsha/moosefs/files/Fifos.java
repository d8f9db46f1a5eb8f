package org.mfsha.moosefs.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Protects against opening a FIFO, which blocks until another process opens it for writing. mfsmaster's user can create
 * one in its data directory.
 */
final class Fifos {
    private static final int FILE_TYPE_MASK = 0170000;
    private static final int FIFO = 0010000;

    private Fifos() {}

    /** Returns the path, or throws if it is a FIFO. A missing file is left for the caller's open to report. */
    static Path requireNotFifo(Path path) throws IOException {
        if (Files.exists(path) && ((int) Files.getAttribute(path, "unix:mode") & FILE_TYPE_MASK) == FIFO) {
            throw new IOException(path + " is a FIFO instead of a regular file; remove it");
        }
        return path;
    }
}

package org.mfsha.agent.standby.loading;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Locks a MooseFS data directory so that mfsmaster cannot start in it, and detects an mfsmaster that is already running
 * there. mfsmaster holds a POSIX lock on a file in its data directory while it runs, and refuses to start without that
 * lock (main.c, wdlock, 3.0.117).
 */
final class InstallationLock implements AutoCloseable {
    private static final String LOCK_FILE_NAME = ".mfsmaster.lock";

    private final Path directory;
    private final Optional<FileChannel> channel;

    private InstallationLock(Path directory, Optional<FileChannel> channel) {
        this.directory = directory;
        this.channel = channel;
    }

    /**
     * Locks a data directory. If mfsmaster has never run there, the lock file does not exist. It is not created, so the
     * directory remains unmodified.
     *
     * @throws IOException if an mfsmaster is running in the directory
     */
    static InstallationLock acquire(Path directory) throws IOException {
        Path file = directory.resolve(LOCK_FILE_NAME);
        if (!Files.exists(file)) {
            return new InstallationLock(directory, Optional.empty());
        }
        FileChannel channel = DurableFile.openForWriting(file);
        boolean locked = false;
        try {
            FileLock lock = channel.tryLock();
            locked = lock != null;
        } finally {
            if (!locked) {
                channel.close();
            }
        }
        if (!locked) {
            throw new IOException(directory
                    + ": an mfsmaster is running in this directory; stop it, and mfsha continues automatically");
        }
        return new InstallationLock(directory, Optional.of(channel));
    }

    /** Returns the locked directory. */
    Path directory() {
        return directory;
    }

    /** Releases the lock. */
    @Override
    public void close() throws IOException {
        if (channel.isPresent()) {
            channel.get().close();
        }
    }
}

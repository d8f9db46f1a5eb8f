package org.mfsha.node.storage;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.mfsha.moosefs.files.DurableFile;

/** A file lock that allows only one agent per data directory. The kernel releases it when the process exits. */
public final class InstanceLock implements AutoCloseable {
    private static final Logger LOG = System.getLogger(InstanceLock.class.getName());

    private final FileChannel channel;

    private InstanceLock(FileChannel channel) {
        this.channel = channel;
    }

    /**
     * Acquires the lock of DATA_PATH without waiting, and records its {@link DataFormat}.
     *
     * @throws IOException if an agent holds the lock; or before any change, if the data has a newer format
     */
    public static InstanceLock acquire(Path dataPath) throws IOException {
        DataFormat.requireReadableNode(dataPath);
        InstanceLock lock = onDirectory(dataPath, "mfsha agent");
        try {
            DataFormat.record(dataPath);
        } catch (IOException e) { // The agent must start on a full disk, and a missing number means the current one.
            LOG.log(Level.WARNING, "could not write the format number of {0}: {1}", dataPath, e.getMessage());
        }
        return lock;
    }

    /**
     * Acquires the lock of any directory without waiting. Creates the directory if necessary.
     *
     * @param user names the kind of program that takes this lock, for the error message
     * @throws IOException also if another process holds the lock
     */
    public static InstanceLock onDirectory(Path directory, String user) throws IOException {
        DurableFile.createDirectories(directory);
        Path file = directory.resolve("lock");
        FileChannel channel = DurableFile.openOrCreate(file);
        if (channel.tryLock() == null) {
            channel.close();
            throw new IOException("another " + user + " is already using " + directory + ": stop it first");
        }
        return new InstanceLock(channel);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}

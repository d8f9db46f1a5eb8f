package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.mfsha.moosefs.files.DurableFile;

/** A file lock that allows only one agent per data directory. The kernel releases it when the process exits. */
public final class InstanceLock implements AutoCloseable {
    private final FileChannel channel;

    private InstanceLock(FileChannel channel) {
        this.channel = channel;
    }

    /**
     * Acquires the lock without waiting.
     *
     * @throws IOException if an agent holds the lock
     */
    public static InstanceLock acquire(Path dataPath) throws IOException {
        DurableFile.createDirectories(dataPath);
        Path file = dataPath.resolve("lock");
        FileChannel channel = DurableFile.openOrCreate(file);
        if (channel.tryLock() == null) {
            channel.close();
            throw new IOException("another mfsha agent is already using " + dataPath + ": stop it first");
        }
        return new InstanceLock(channel);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}

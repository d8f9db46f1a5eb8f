package org.mfsha.node.checks;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/** Acquires resources of the host, and releases them at once. Each error states its remedy. Thread-safe. */
public final class ResourceProbes {
    private ResourceProbes() {}

    /** Creates files that each occupy an inode and a block. They have no names, so a crash leaves at most one. */
    public static void createFiles(Path directory, int count) throws IOException {
        try {
            holdFiles(directory.resolve("probe"), count);
        } catch (IOException e) {
            throw new IOException(
                    "could not create files in DATA_PATH (" + Failures.message(e)
                            + "): check `df` and `df -i` on that host, and make room",
                    e);
        }
    }

    private static void holdFiles(Path name, int count) throws IOException {
        if (count > 0) {
            try (FileChannel file = DurableFile.openOrCreate(name)) {
                Files.deleteIfExists(name); // A concurrent probe may have deleted it.
                file.write(ByteBuffer.allocate(1));
                holdFiles(name, count - 1);
            }
        }
    }

    public static void openDescriptors(int count) throws IOException {
        try {
            holdDescriptors(count);
        } catch (IOException e) {
            throw new IOException(
                    "could not open " + count + " file descriptors (" + Failures.message(e)
                            + "): raise LimitNOFILE of mfsha.service",
                    e);
        }
    }

    private static void holdDescriptors(int count) throws IOException {
        if (count > 0) {
            try (var _ = FileChannel.open(Path.of("/dev/null"))) {
                holdDescriptors(count - 1);
            }
        }
    }

    public static void startThreads(int count) throws IOException {
        var done = new CountDownLatch(1);
        try {
            for (int i = 0; i < count; i++) {
                Workers.start("thread-probe", done::await);
            }
        } catch (OutOfMemoryError e) {
            throw new IOException(
                    "could not start " + count + " threads: check the free memory of that host, kernel.pid_max, and"
                            + " the limit of tasks in `systemctl status mfsha`",
                    e);
        } finally {
            done.countDown();
        }
    }
}

package org.mfsha.lab.replay;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.Semaphore;

/**
 * Holds the file descriptors of {@link RandomOperations} in numbered slots, and runs the threads that wait for locks.
 */
final class OpenFiles {
    private static final Logger LOG = System.getLogger(OpenFiles.class.getName());
    private static final int MAX_WAITERS = 6;

    private final Semaphore waiters = new Semaphore(MAX_WAITERS);
    private final int[] descriptors;

    OpenFiles(int slots) {
        descriptors = new int[slots];
        Arrays.fill(descriptors, -1);
    }

    /** Returns the descriptor in a slot, or -1 if the slot is empty. */
    int get(int slot) {
        return descriptors[slot];
    }

    /** Opens a file in a slot, and then closes the slot's previous descriptor. */
    void reopen(int slot, Path path, int flags) throws IOException {
        int opened = Posix.open(path, Posix.O_RDWR | Posix.O_NONBLOCK | flags, 0666);
        try {
            if (descriptors[slot] >= 0) {
                close(slot);
            }
        } finally {
            descriptors[slot] = opened;
        }
    }

    void close(int slot) throws IOException {
        int descriptor = descriptors[slot];
        descriptors[slot] = -1;
        Posix.close(descriptor);
    }

    void closeFirst(int count) {
        for (int slot = 0; slot < count; slot++) {
            try {
                close(slot);
            } catch (IOException refused) {
                LOG.log(Level.DEBUG, "close: {0}", refused); // Not open, or a write has exceeded a quota.
            }
        }
    }

    interface LockRequest {
        void on(int descriptor) throws IOException;
    }

    /** Starts a thread that waits for a lock and releases it as soon as it is granted. */
    void waitForLock(Path file, LockRequest request) throws IOException {
        if (!waiters.tryAcquire()) {
            throw new IOException("too many threads are already waiting for a lock");
        }
        Thread.ofPlatform().daemon().name("lock-waiter").start(() -> {
            try {
                int descriptor = Posix.open(file, Posix.O_RDWR, 0);
                try {
                    request.on(descriptor);
                } finally {
                    Posix.close(descriptor);
                }
            } catch (IOException refused) {
                LOG.log(Level.DEBUG, "waiting for a lock: {0}", refused);
            } finally {
                waiters.release();
            }
        });
    }
}

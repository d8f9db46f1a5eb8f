package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Path;

/** Saves a lab's logs and removes the lab, exactly once: on {@link #close} or on JVM shutdown. Thread-safe. */
public final class LabCleanup implements AutoCloseable {
    private final Lab lab;
    private final Path logs;
    private final Thread hook;
    private boolean closed;

    private LabCleanup(Lab lab, Path logs) {
        this.lab = lab;
        this.logs = logs;
        this.hook = new Thread(this::closeOnShutdown);
    }

    /** Registers the cleanup of a lab. The logs will be copied to {@code logs/HOST/}. */
    public static LabCleanup register(Lab lab, Path logs) {
        LabCleanup cleanup = new LabCleanup(lab, logs);
        Runtime.getRuntime().addShutdownHook(cleanup.hook);
        return cleanup;
    }

    /** Returns the lab. */
    public Lab lab() {
        return lab;
    }

    /** Copies the logs and removes the lab. Later calls do nothing. */
    @Override
    public synchronized void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        try {
            lab.copyLogs(logs);
        } finally {
            lab.close();
        }
    }

    private void closeOnShutdown() {
        try {
            close();
        } catch (IOException failed) {
            System.getLogger(LabCleanup.class.getName())
                    .log(System.Logger.Level.ERROR, "could not remove the lab", failed);
        }
    }
}

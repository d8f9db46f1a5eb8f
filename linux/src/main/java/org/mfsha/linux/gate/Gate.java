package org.mfsha.linux.gate;

import java.io.IOException;
import java.time.Duration;

/** Blocks one process when it reads at the end of one file. {@link ReadGate} implements this with fanotify. */
public interface Gate extends AutoCloseable {
    /**
     * Sets the process to hold, by its PID in this process's PID namespace. Reads by all other processes are allowed
     * from now on.
     */
    void hold(long pid) throws IOException;

    /**
     * Waits until the process is blocked at the current end of the file.
     *
     * @return false if the timeout expired or the gate was released
     * @throws IOException if the gate has failed and therefore no longer holds the process
     */
    boolean awaitHeld(Duration timeout) throws IOException, InterruptedException;

    /**
     * Notifies the gate that complete lines were appended. A blocked read proceeds if its position is now before the
     * end of the file.
     */
    void notifyAppended() throws IOException;

    /** Permanently allows all reads. The blocked read then reaches the end of the file. */
    void release() throws IOException;

    /** Releases the gate and frees its resources. */
    @Override
    void close() throws IOException;
}

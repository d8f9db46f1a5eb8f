package org.mfsha.linux.gate;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** Passes a growing changelog to a standby's mfsmaster, and withholds the end of the file until it is released. */
public interface Gate extends AutoCloseable {
    /**
     * Performs the next steps of the startup, without blocking. Call it repeatedly from one thread until it returns
     * true.
     *
     * @param pid the process ID of mfsmaster
     * @return whether mfsmaster has replayed the changelog and is waiting for more entries; false if it has exited
     */
    boolean poll(long pid) throws IOException;

    /** Returns whether {@link #poll} has seen mfsmaster open the pipe for the entries. */
    boolean isConnected();

    /** Returns the number of bytes of the changelog that have been passed to mfsmaster. Thread-safe. */
    long passedBytes();

    /**
     * Returns the version of the first entry that mfsmaster is not known to have replayed. Thread-safe; does not block.
     */
    long replayedVersion();

    /** Starts to pass the new entries now, instead of with the next batch. Thread-safe. */
    void flush();

    /** Starts to pass the remaining entries, after which {@link #finished} completes or fails. Thread-safe. */
    void release();

    /**
     * Returns a future that completes when the gate has passed all entries after a release, and has closed its end of
     * the pipe. It fails if the entries cannot be passed. It never completes if mfsmaster exits first.
     */
    CompletableFuture<Void> finished();

    /** Frees all resources and restores the data directory. Kill mfsmaster first. */
    @Override
    void close() throws IOException;
}

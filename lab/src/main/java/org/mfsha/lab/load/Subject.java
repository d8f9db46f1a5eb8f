package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A file or a database that a {@link ModelLoad} changes at random, and compares with a model. After an error or a wrong
 * result, its state is uncertain, so the load replaces it. One thread at a time uses it.
 */
interface Subject {
    /** Creates and opens the subject, and returns whether that has succeeded. */
    boolean create();

    /** Performs the next random operations, and returns the pause before the next call. */
    Duration step();

    /** Makes all changes durable, and compares the whole subject with the model through its own mounts. */
    void settle();

    /** Returns whether no operation has failed, and no result was wrong. */
    boolean isUsable();

    /** Closes the descriptors. Only {@link #checkStored} may follow. */
    void close();

    /** Compares the model with what a new mount shows. The subject must be settled or closed. */
    void checkStored(Path newMount) throws IOException;
}

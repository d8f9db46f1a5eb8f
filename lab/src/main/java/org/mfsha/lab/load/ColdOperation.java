package org.mfsha.lab.load;

import java.io.IOException;
import java.util.Locale;
import java.util.Optional;

/**
 * Records one operation of a {@link ColdLoad}. Times are from {@link System#nanoTime()}.
 *
 * @param path the file, relative to the mount point
 * @param endNanos when it returned; for an unfinished operation, when the load stopped waiting for it
 * @param error the name of the errno that the application saw, or {@link #WRONG_CONTENT}
 */
public record ColdOperation(
        Kind kind, String path, long startNanos, long endNanos, boolean finished, Optional<String> error) {
    /** The error of a read that succeeded but returned other data than the file has. */
    public static final String WRONG_CONTENT = "wrong content";

    /** The kinds of operations. Each includes the path lookup and, where it applies, open and close. */
    public enum Kind {
        /** Changes the mode of a file. */
        METADATA,
        /** Reads a file and checks its content. */
        READ,
        /** Writes into an existing chunk and calls fsync. */
        OVERWRITE,
        /** Creates a file exclusively, writes to it and calls fsync. */
        CREATE;

        /** Returns its name in reports. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Returns how long the application waited, in milliseconds. */
    public long millis() {
        return Math.round((endNanos - startNanos) / 1e6);
    }

    /** Returns the name of the errno behind an exception, or its message if the name is not known. */
    static String errno(IOException error) {
        return ErrnoNames.in(error.toString()).orElse(String.valueOf(error.getMessage()));
    }
}

package org.mfsha.linux;

import java.io.Closeable;
import java.io.IOException;

/** Releases a resource whose initialization has failed. Stateless. */
public final class Resources {
    private Resources() {}

    /** Closes a resource, and returns the failure for the caller to throw. An error of the close is added to it. */
    public static IOException closeAfter(IOException failure, Closeable resource) {
        try {
            resource.close();
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
        return failure;
    }
}

package org.mfsha.linux;

import java.io.IOException;

/** Signals that a C library call failed. The message has the form "CALL: ERROR DESCRIPTION". */
public final class LinuxException extends IOException {
    private final int errno;

    /** Creates an exception for a failed call, with a custom description of the error. */
    public LinuxException(String call, int errno, String description) {
        super(call + ": " + description);
        this.errno = errno;
    }

    /** Creates an exception for a failed call, with the description from strerror(3). */
    public static LinuxException of(String call, int errno) {
        return new LinuxException(call, errno, NativeFunction.describe(errno));
    }

    /** Returns the error number; see {@link Errno}. */
    public int errno() {
        return errno;
    }
}

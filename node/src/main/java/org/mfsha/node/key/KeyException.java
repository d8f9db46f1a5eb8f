package org.mfsha.node.key;

import java.io.Serial;

/** Signals that the key file cannot be used. The message names the file, the problem and the remedy. */
public final class KeyException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    public KeyException(String message) {
        super(message);
    }

    public KeyException(String message, Throwable cause) {
        super(message, cause);
    }
}

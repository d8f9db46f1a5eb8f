package org.mfsha.cli.setup;

import java.io.Serial;

/** Thrown when a node cannot be set up. The message gives the reason and the remedy. */
public final class SetupException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    public SetupException(String message) {
        super(message);
    }

    public SetupException(String message, Throwable cause) {
        super(message, cause);
    }
}

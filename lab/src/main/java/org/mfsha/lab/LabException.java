package org.mfsha.lab;

import java.io.IOException;

/** Reports a failed lab operation. The message is intended for the user and states what failed and why. */
public final class LabException extends IOException {
    /** Creates an exception with a message. */
    public LabException(String message) {
        super(message);
    }

    /** Creates an exception with a message and a cause. */
    public LabException(String message, Throwable cause) {
        super(message, cause);
    }
}

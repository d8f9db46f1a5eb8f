package org.mfsha.moosefs.wire;

import java.io.IOException;

/** Signals that a peer violated the MooseFS protocol. The message describes the violation and where it occurred. */
public final class ProtocolException extends IOException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception with a message that describes the violation and where it occurred. */
    public ProtocolException(String message) {
        super(message);
    }
}

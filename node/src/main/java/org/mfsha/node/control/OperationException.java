package org.mfsha.node.control;

import java.io.Serial;

/** Signals that the agent could not execute an operation. The message states the cause and the remedy. */
public final class OperationException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    public OperationException(String message) {
        super(message);
    }
}

package org.mfsha.node.control;

import java.io.Serial;

/** Signals that the agent could not execute an operation. The message states the cause and the remedy. */
public final class OperationException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    private final transient Outcome outcome;

    public OperationException(String message) {
        this(Outcome.of(message));
    }

    /** Creates a refusal with facts for a program. */
    public OperationException(Outcome outcome) {
        super(outcome.message());
        this.outcome = outcome;
    }

    /** Returns the message with its facts. */
    public Outcome outcome() {
        return outcome;
    }
}

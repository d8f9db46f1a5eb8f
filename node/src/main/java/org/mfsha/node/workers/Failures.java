package org.mfsha.node.workers;

import java.util.Objects;

/** Describes exceptions for operators. An exception may lack a message or a cause. */
public final class Failures {
    private Failures() {}

    /** Returns the message of an exception, or its class name if it has none. */
    public static String message(Throwable failure) {
        return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    }

    /** Returns the message of the exception that a task has thrown, given the exception that wraps it. */
    public static String causeMessage(Throwable wrapper) {
        return message(Objects.requireNonNullElse(wrapper.getCause(), wrapper));
    }
}

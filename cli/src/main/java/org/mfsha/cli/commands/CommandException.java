package org.mfsha.cli.commands;

import java.io.Serial;
import org.mfsha.node.workers.Failures;

/**
 * Thrown when a command fails. The message is printed to standard error, and the process exits with the given status.
 */
final class CommandException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    private final int exitStatus;

    CommandException(int exitStatus, Throwable cause) {
        super(Failures.message(cause), cause);
        this.exitStatus = exitStatus;
    }

    CommandException(int exitStatus, String message) {
        super(message);
        this.exitStatus = exitStatus;
    }

    int exitStatus() {
        return exitStatus;
    }
}

package org.mfsha.node.control;

import java.io.Serial;

/** Signals that a request to the agent failed. The message states the cause and the remedy. */
public final class ControlException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    /** The kind of failure. */
    public enum Kind {
        /** The agent is not running, or this user is not permitted to connect to it. */
        UNREACHABLE,
        /** The agent replied with an error. */
        REFUSED,
        /** The reply timed out or was malformed. */
        BAD_REPLY
    }

    private final Kind kind;

    public ControlException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public ControlException(Kind kind, String message, Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}

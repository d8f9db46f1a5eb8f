package org.mfsha.agent.backup.verify;

import java.io.Serial;

/**
 * Indicates that a verification cannot run at the moment. This is not an error. The message gives the reason and, if
 * known, when to retry.
 */
final class VerificationSkippedException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    VerificationSkippedException(String message) {
        super(message);
    }
}

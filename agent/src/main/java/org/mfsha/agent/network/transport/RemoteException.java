package org.mfsha.agent.network.transport;

import java.io.IOException;
import java.io.Serial;

/**
 * Signals that another agent received a request but could not execute it. The message is that agent's error message.
 */
public final class RemoteException extends IOException {
    @Serial
    private static final long serialVersionUID = 1L;

    public RemoteException(String message) {
        super(message);
    }
}

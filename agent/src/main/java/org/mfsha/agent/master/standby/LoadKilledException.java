package org.mfsha.agent.master.standby;

import java.io.IOException;

/** Signals that a loading mfsmaster received SIGKILL, for example from the OOM killer. Its files may be intact. */
public final class LoadKilledException extends IOException {
    private static final long serialVersionUID = 1L;

    LoadKilledException(String message) {
        super(message);
    }
}

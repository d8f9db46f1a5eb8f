package org.mfsha.linux;

import java.time.Duration;
import java.util.Optional;

/**
 * Waits for an arbitrary process to exit. {@link ProcessHandle#onExit} is unsuitable for a process that is not a child
 * of this one: it polls every 300 ms and also waits until the process has been reaped.
 */
public final class ProcessExit {
    private ProcessExit() {}

    /**
     * Waits for the process with the given PID to exit.
     *
     * @return whether the process exited before the timeout; also true if there is no such process
     */
    public static boolean await(long pid, Duration timeout) throws LinuxException {
        Optional<PinnedProcess> running = PinnedProcess.of(pid);
        if (running.isEmpty()) {
            return true;
        }
        try (PinnedProcess process = running.get()) {
            return process.awaitExit(timeout);
        }
    }
}

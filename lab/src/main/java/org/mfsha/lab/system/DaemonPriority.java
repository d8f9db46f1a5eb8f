package org.mfsha.lab.system;

import java.io.IOException;
import java.util.List;

/**
 * Gives all threads of this process the priority of the MooseFS daemons and the agents, until it is closed. At the
 * default priority, a job waits seconds for a CPU in a busy lab, and would report that as the duration of its call.
 */
public final class DaemonPriority implements AutoCloseable {
    /** The default NICE_LEVEL of all MooseFS daemons, and of the agent. */
    private static final int NICE_LEVEL = -19;

    private DaemonPriority() {}

    /** Raises the priority. The threads and processes that start later inherit it. */
    public static DaemonPriority raise() throws IOException, InterruptedException {
        renice(NICE_LEVEL);
        return new DaemonPriority();
    }

    @Override
    public void close() throws IOException {
        try {
            renice(0);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** It is not an error if a thread exits meanwhile. */
    private static void renice(int level) throws IOException, InterruptedException {
        long pid = ProcessHandle.current().pid();
        Commands.tryRun(List.of("sh", "-c", "renice " + level + " -p $(ls /proc/" + pid + "/task)"));
    }
}

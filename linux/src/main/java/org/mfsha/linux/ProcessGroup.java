package org.mfsha.linux;

import static org.mfsha.linux.NativeFunction.INT;

/** Sends signals to a process group: a process and all its descendants that have not left the group (setpgid(2)). */
public final class ProcessGroup {
    private static final NativeFunction KILL = NativeFunction.bind("kill", INT, INT, INT);
    private static final int SIGKILL = 9;
    private static final int SIGTERM = 15;

    private ProcessGroup() {}

    /** Sends SIGTERM to the group. An empty group is not an error. */
    public static void terminate(long groupId) throws LinuxException {
        signal(groupId, SIGTERM);
    }

    /** Sends SIGKILL to the group. An empty group is not an error. */
    public static void kill(long groupId) throws LinuxException {
        signal(groupId, SIGKILL);
    }

    private static void signal(long groupId, int signal) throws LinuxException {
        if (groupId <= 1) {
            throw new IllegalArgumentException(
                    "invalid process group ID: " + groupId); // kill(-1) would signal all processes.
        }
        try {
            KILL.call(Math.toIntExact(-groupId), signal);
        } catch (LinuxException e) {
            if (e.errno() != Errno.ESRCH) {
                throw e;
            }
        }
    }
}

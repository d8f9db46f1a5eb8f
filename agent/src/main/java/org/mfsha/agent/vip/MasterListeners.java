package org.mfsha.agent.vip;

import java.io.IOException;
import java.util.Optional;
import org.mfsha.linux.net.Listeners;

/** Examines and frees the sockets that listen on mfsmaster's ports on this host. Thread-safe. */
public interface MasterListeners {
    /**
     * Checks whether another socket would prevent mfsmaster from listening. Also takes its ports away from outgoing
     * connections; see {@link PortClaims}. Must not be called while mfsha's own mfsmaster is listening.
     *
     * @return a message for the operator, or empty if the ports are free
     */
    Optional<String> portsInUse() throws IOException;

    /** Returns whether the given process listens on the client port; see {@link Listeners#tcpPortsOf}. */
    boolean isListening(long pid) throws IOException;

    /**
     * Closes the listening sockets of a process that was killed but has not exited yet. The kernel frees its memory
     * first, which takes seconds for a large process.
     * @return whether all ports are free now
     * @throws IOException if the kernel does not support this; the caller must then wait for the exit
     */
    boolean freePorts() throws IOException;
}

package org.mfsha.cli.setup;

import java.io.IOException;
import java.util.Optional;

/**
 * The operations of {@code mfsha leave} on systemd and the network of this host. Tests replace them. Not thread-safe.
 */
interface LeavingHost {
    /** Returns whether systemd runs, and has a unit for the agent. */
    boolean hasSystemd();

    /** Returns whether systemd runs, and the unit moosefs-master would read this file system's mfsmaster.cfg. */
    boolean hasMasterUnit();

    /**
     * Runs a program to its end.
     *
     * @return its output, without surrounding white space
     * @throws IOException if it fails
     */
    String run(String... command) throws IOException, InterruptedException;

    /** Returns whether an mfsmaster runs in MASTER_DATA_PATH. It may still be loading. */
    boolean isMasterRunning() throws IOException;

    /** Returns whether a program on this host listens on mfsmaster's client port. */
    boolean isMasterListening() throws IOException;

    /** Returns whether an mfsmaster on another host accepts connections at the virtual IP. May take a second. */
    boolean isServedElsewhere();

    /** Returns the hardware address of another host that has the virtual IP; empty if none replies to ARP. */
    Optional<String> otherOwnerOfVirtualIp() throws IOException;

    /** Records the current connections to mfsmaster for {@link #announce}. */
    void rememberConnections() throws IOException;

    /**
     * Removes what an agent that has crashed leaves behind: its processes, the virtual IP and the firewall rules.
     *
     * @param keepAddress whether the virtual IP belongs to the operator's mfsmaster
     */
    void cleanUpAfterAgent(boolean keepAddress) throws IOException, InterruptedException;

    /** Directs clients and chunkservers to this host, and makes them notice that their connections are dead. */
    void announce() throws IOException;
}

package org.mfsha.agent.status;

import java.time.Instant;

/**
 * A chunkserver or a mount that mfsmaster knows, but cannot use or serve.
 *
 * @param host the name of the node, or else the name in DNS, or else the address
 * @param address the dotted IPv4 address
 * @param instance the chunkserver's port, or the mount point
 * @param state the reason
 * @param since when the current leader first found it unavailable, by the leader's wall clock
 */
public record UnavailablePeer(String host, String address, String instance, State state, Instant since) {
    /** The reasons, the most urgent first. */
    public enum State {
        /** The mount tries to reconnect, and mfsmaster rejects it. */
        REFUSED,
        /** It is not connected. */
        ABSENT,
        /** The chunkserver is connected, but reports no working disk. */
        NO_DISKS,
        /** The chunkserver is not connected, and is in MooseFS's maintenance mode, as after a clean stop. */
        STOPPED
    }

    /** Returns a name such as {@code m3:9422} or {@code web1:/mnt/mfs}. */
    public String name() {
        return host + ":" + instance;
    }
}

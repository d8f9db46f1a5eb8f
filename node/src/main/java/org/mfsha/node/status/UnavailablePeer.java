package org.mfsha.node.status;

import java.time.Instant;
import org.mfsha.moosefs.files.Printable;

/**
 * A chunkserver or a mount that mfsmaster knows, but cannot use or serve.
 *
 * @param host the name of the node, or else the name in DNS, or else the address
 * @param address the dotted IPv4 address
 * @param instance the chunkserver's port, or the exact mount point
 * @param state the reason
 * @param since when the current leader first found it unavailable, by the leader's wall clock
 */
public record UnavailablePeer(String host, String address, String instance, State state, Instant since) {
    private static final int MAX_SHOWN_CHARACTERS = 80;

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

    /**
     * Returns a name for display, such as {@code m3:9422} or {@code web1:/mnt/mfs}. A client chooses its mount point,
     * so the name is short and printable. It has no backticks, which mark the commands that a message recommends.
     */
    public String name() {
        String start = instance.substring(0, Math.min(instance.length(), MAX_SHOWN_CHARACTERS));
        return host + ":" + Printable.of(start).replace('`', '?');
    }
}

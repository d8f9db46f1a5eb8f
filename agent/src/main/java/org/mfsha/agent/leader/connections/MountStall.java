package org.mfsha.agent.leader.connections;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Decides whether the time in which mfsmaster has not replied counts as an outage for the next leader. That leader
 * waits for the mounts' sleep between two attempts, which grows only while they have no connection (mastercomm.c,
 * fs_sendandreceive; 3.0.117 and 4.59.2). A mount that is still connected resends its requests at once.
 *
 * <p>Performs no I/O, and is not thread-safe.
 */
final class MountStall {
    /** A mount's last keep-alive can be two seconds older than the stall, and reports are a second apart. */
    private static final Duration MAX_CONNECTED = MooseConstants.SILENCE_TIMEOUT.minusSeconds(3);

    private List<ClientConnection> served = List.of();
    private boolean hasChanged;

    /**
     * Returns for how long the requests of a mount may have been failing.
     *
     * @param unresponsive the time since mfsmaster's last reply; zero while it replies
     * @param established its connections, which must be current while it does not reply
     */
    Duration update(Duration unresponsive, List<ClientConnection> established) {
        if (unresponsive.isZero()) {
            served = established;
            hasChanged = false;
            return Duration.ZERO;
        }
        hasChanged |= !Set.copyOf(established).equals(Set.copyOf(served));
        return hasChanged || unresponsive.compareTo(MAX_CONNECTED) >= 0 ? unresponsive : Duration.ZERO;
    }
}

package org.mfsha.node.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The requests that clients may have resent after a takeover, and that must not be executed twice. Immutable.
 *
 * @param failedCount the number of possibly resent requests that the proxy failed with {@code EIO}, up to 1,000
 * @param failed the first of these requests; the leader's log lists all
 * @param absentSessions the first MooseFS sessions that have a recorded exchange or append, but did not reconnect in
 *     time
 * @param absentMounts the hosts and mount points of the first of these sessions, and the number of the others
 */
public record ResendOutcome(
        int failedCount, List<String> failed, List<Long> absentSessions, Optional<String> absentMounts) {
    private static final int MAX_REQUESTS = 4;
    private static final int MAX_SESSIONS = 8;

    /** Shortens the lists, so that the status stays short. */
    public ResendOutcome {
        failed = failed.stream().limit(MAX_REQUESTS).toList();
        absentSessions = absentSessions.stream().limit(MAX_SESSIONS).toList();
    }

    /** Returns the lines for the operator. */
    public List<String> warnings() {
        List<String> lines = new ArrayList<>();
        failed.forEach(request -> lines.add("failed with EIO, but may have taken effect: " + request));
        if (failedCount > failed.size()) {
            lines.add("and " + (failedCount - failed.size()) + " more such requests in the new leader's log");
        }
        if (!absentSessions.isEmpty()) {
            lines.add(absentMounts.orElse("sessions " + absentSessions)
                    + " did not reconnect in time; if such a mount returns, a rename with RENAME_EXCHANGE"
                    + " or an mfsappendchunks that was in progress may fail");
        }
        return lines;
    }
}

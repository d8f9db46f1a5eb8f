package org.mfsha.node.status;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The state of synchronous replication, in which a change is acknowledged to clients only after the synchronous
 * standbys have it.
 *
 * @param standbys the standbys that have every acknowledged change; empty while replication is asynchronous
 * @param since the time at which the reporting node saw this set of standbys take effect
 * @param waitMicros the recent average time that a reply to a client waited for the standbys; present only on the
 *     leader, and only while it is sending replies
 * @param fallbacks how often the reporting node, as the leader, has continued without a synchronous standby since its
 *     agent started
 * @param unprotectedMillis for how long it has served without one, including after its takeovers
 * @param strict whether the leader's {@code SYNCHRONOUS} is {@code strict}; empty if no leader has reported its setting
 */
public record SynchronousStatus(
        List<String> standbys,
        Instant since,
        Optional<Long> waitMicros,
        long fallbacks,
        long unprotectedMillis,
        Optional<Boolean> strict) {
    public SynchronousStatus {
        standbys = List.copyOf(standbys);
    }

    /** Returns a clause for the operator that describes the effect of having no synchronous standby. */
    public static String withoutStandby(boolean strict) {
        return strict ? "all clients wait (SYNCHRONOUS = strict)" : "new changes have no second copy";
    }
}

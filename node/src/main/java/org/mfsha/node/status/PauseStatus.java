package org.mfsha.node.status;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.mfsha.core.election.PauseView;

/**
 * The state of a failover pause, as known to the reporting node.
 *
 * @param leader the leader that the pause applies to
 * @param phase the phase on the node that reported the pause; {@code HOLDING} means that the voters refuse to vote and
 *     the leader is unreachable
 * @param until the latest time at which the pause expires, by the reporting node's wall clock
 * @param remainingMillis the time until the pause expires
 * @param note the operator who requested the pause, and the reason given
 * @param problem a failure that is not being handled because of the pause
 */
public record PauseStatus(
        String leader,
        PauseView.Phase phase,
        Instant until,
        long remainingMillis,
        String note,
        Optional<String> problem) {
    /** Returns a one-line summary. */
    public String format() {
        return switch (phase) {
            case REQUESTING -> "pending: " + leader + " is waiting for a quorum to accept a pause until " + until;
            case ENDING -> leader + " is ending the pause";
            case VOTER_PAUSED -> formatExpiry() + "; the paused leader " + leader + " is unreachable" + noteSuffix();
            case PAUSED ->
                formatExpiry() + "; failover is disabled, and " + leader + " remains the leader even without a quorum"
                        + noteSuffix();
        };
    }

    /** Returns the expiry as a phrase of the form {@code until TIME (5 min left)}. */
    public String formatExpiry() {
        return "until " + until + " (" + formatRemaining() + " left)";
    }

    private String formatRemaining() {
        Duration left = Duration.ofMillis(remainingMillis);
        return left.toMinutes() < 2
                ? left.toSeconds() + " s"
                : left.toHours() > 0
                        ? left.toHours() + " h " + left.toMinutesPart() + " min"
                        : left.toMinutes() + " min";
    }

    private String noteSuffix() {
        return note.isEmpty() ? "" : " [" + note + "]";
    }
}

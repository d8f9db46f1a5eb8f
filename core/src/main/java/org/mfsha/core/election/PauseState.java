package org.mfsha.core.election;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.protocol.Pause;

/**
 * The leader's pause state. Immutable. Times are on the leader's clock. Invariant: until the extended lease has
 * expired, a quorum of voters is paused beyond its expiry.
 *
 * @param serial the serial number of the pause update that the leader currently sends
 * @param requestedUntil the end of the requested pause, counted from the first time the request was sent; 0 if none is
 *     requested
 * @param extendedLeaseUntil the expiry of the extended lease, under which the leader may serve without renewals; 0 if
 *     there is none; never later than the requested end
 * @param confirmed the voters that have persisted the current update
 * @param deadline the time at which an unconfirmed request is cancelled
 * @param shortening whether the pause is ending and the guard has not yet confirmed its earlier deadline
 * @param note who requested the pause, and why
 * @param ignoredHang the description of an mfsmaster hang that is ignored because of the pause
 */
record PauseState(
        long serial,
        long requestedUntil,
        long extendedLeaseUntil,
        Set<NodeId> confirmed,
        long deadline,
        boolean shortening,
        String note,
        Optional<String> ignoredHang) {
    /** The state of an epoch that has never been paused. */
    static final PauseState NONE = new PauseState(0, 0, 0, Set.of(), 0, false, "", Optional.empty());

    PauseState {
        confirmed = Set.copyOf(confirmed);
        if (extendedLeaseUntil > requestedUntil) {
            throw new IllegalStateException("the extended lease ends at " + extendedLeaseUntil
                    + ", after the requested end of the pause at " + requestedUntil);
        }
    }

    /** Returns whether a pause is requested, in force or ending. */
    boolean isActive() {
        return requestedUntil > 0;
    }

    /** Returns whether the leader is waiting for voters to confirm a new or extended pause. */
    boolean isRequesting() {
        return requestedUntil > extendedLeaseUntil && !shortening;
    }

    /** Returns whether the pause is in force, so that no automatic action may be taken. */
    boolean isInForce(long now) {
        return now < extendedLeaseUntil;
    }

    /** Returns the pause update to send to the voters now. */
    Pause toMessage(Timing timing, long now) {
        return isActive()
                ? new Pause(serial, timing.voterPauseNanos(Math.max(0, requestedUntil - now)), note)
                : new Pause(serial, 0, "");
    }

    PauseState requesting(long until, long newDeadline, String newNote) {
        return new PauseState(
                serial + 1, until, extendedLeaseUntil, Set.of(), newDeadline, false, newNote, ignoredHang);
    }

    PauseState confirmedBy(NodeId voter) {
        var updated = new HashSet<>(confirmed);
        updated.add(voter);
        return new PauseState(
                serial, requestedUntil, extendedLeaseUntil, updated, deadline, shortening, note, ignoredHang);
    }

    PauseState granted() {
        return new PauseState(serial, requestedUntil, requestedUntil, confirmed, deadline, false, note, ignoredHang);
    }

    /** Cancels the pending request and reverts to the previously granted pause, if any. */
    PauseState cancelled() {
        return new PauseState(
                serial + 1, extendedLeaseUntil, extendedLeaseUntil, Set.of(), deadline, false, note, ignoredHang);
    }

    /**
     * Drops the extended lease. The leader serves under its normal lease from now on, but the voters are not released
     * yet.
     */
    PauseState asShortening() {
        return new PauseState(serial, requestedUntil, 0, confirmed, deadline, true, note, ignoredHang);
    }

    PauseState ended() {
        return new PauseState(serial + 1, 0, 0, Set.of(), 0, false, "", Optional.empty());
    }

    PauseState ignoringHang(Optional<String> reason) {
        return new PauseState(
                serial, requestedUntil, extendedLeaseUntil, confirmed, deadline, shortening, note, reason);
    }
}

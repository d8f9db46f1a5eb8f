package org.mfsha.core.protocol;

/**
 * A pause update: the leader's instruction to the voters to deny all votes for a limited time, because the operator has
 * paused the cluster. It belongs to the epoch of the message or voter state that contains it.
 *
 * @param serial orders the updates within one epoch; an update with a lower serial is obsolete
 * @param durationNanos how long to deny votes, counted from the time of receipt; 0 revokes an earlier update
 * @param note who requested the pause and why, for display
 */
public record Pause(long serial, long durationNanos, String note) {
    /** The value for an epoch that has never been paused. */
    public static final Pause NONE = new Pause(0, 0, "");

    /** The maximum duration that the operator may request. */
    public static final long MAX_NANOS = 24 * 3_600_000_000_000L;

    /** The maximum length of the note, in characters. */
    public static final int MAX_NOTE_LENGTH = 150;

    public Pause {
        if (serial < 0 || durationNanos < 0 || durationNanos > 2 * MAX_NANOS) {
            throw new IllegalArgumentException(
                    "invalid pause: serial " + serial + ", duration " + durationNanos + " ns");
        }
        if (note.length() > MAX_NOTE_LENGTH || note.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    "the note of a pause must be a single line of at most " + MAX_NOTE_LENGTH + " characters");
        }
    }

    /** Returns an update with the same serial that ends the pause. */
    public Pause ended() {
        return new Pause(serial, 0, "");
    }
}

package org.mfsha.node.storage;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.wire.AppendReservations;

/**
 * States that a leader has drained its clients and has never served them again. Immutable.
 *
 * @param end the position before which all acknowledged entries of that leader are. Its log may have later entries
 * @param settledSessions the sessions that are known to have had no unfinished append
 */
public record FinalDrain(Position end, Set<Long> settledSessions) {
    /** Copies the set. */
    public FinalDrain {
        settledSessions = Set.copyOf(settledSessions);
    }

    /**
     * Describes a drain with the reservations that were read after it. If any append was unfinished, no session counts
     * as settled: its mount may lose the data before the next start, which must then report that.
     */
    public static FinalDrain of(Position end, AppendReservations reservations) {
        return new FinalDrain(end, reservations.files().isEmpty() ? reservations.sessions() : Set.of());
    }

    /** Returns whether a log that ends at a position continues from this drain, and has all entries before it. */
    public boolean isCoveredBy(Position inherited) {
        return inherited.epoch() == end.epoch() && inherited.version() >= end.version();
    }

    /** Returns the reservations for the next master. */
    public AppendReservations reservations() {
        return new AppendReservations(settledSessions, List.of(), Optional.empty());
    }
}

package org.mfsha.core.protocol;

import java.util.Optional;
import org.mfsha.core.history.Position;

/**
 * The log position and readiness that a node reports for its replica.
 *
 * @param position the node's log position
 * @param metadataId MooseFS's metadata ID; 0 if the node has no metadata
 * @param hot whether the node's standby mfsmaster has loaded the metadata, waits at the gate, and could serve
 *     immediately
 * @param caughtUp whether the node follows the leader closely and has persisted the entries that it copied while
 *     catching up; a node that is loading or in maintenance mode can be caught up without being hot
 * @param doubt why the position may be behind entries that this node has acknowledged; empty if it is not
 */
public record ReplicaStatus(Position position, long metadataId, boolean hot, boolean caughtUp, Optional<Doubt> doubt) {
    /** A reason why a node's reported log may lack its last entries. */
    public enum Doubt {
        /** The node's mfsmaster may have written entries that its agent has not read yet. */
        SERVING,
        /** The agent has crashed. A standby acknowledges entries on their arrival, before it has written them. */
        AGENT_CRASH,
        /** The host has lost power or crashed, and with it the entries that were not fsynced. */
        POWER_FAILURE,
        /** The log ends before entries that the node has acknowledged, for example because a file is damaged. */
        ENTRIES_LOST
    }

    /** The status of a node without metadata. */
    public static final ReplicaStatus EMPTY = new ReplicaStatus(Position.NONE, 0, false);

    /** Creates the status of a node whose log is not in doubt. */
    public ReplicaStatus(Position position, long metadataId, boolean hot, boolean caughtUp) {
        this(position, metadataId, hot, caughtUp, Optional.empty());
    }

    /** Creates the status of a node that is caught up if and only if it is hot. */
    public ReplicaStatus(Position position, long metadataId, boolean hot) {
        this(position, metadataId, hot, hot);
    }

    /** Returns whether the node has metadata. A newly started agent reports none until it has read its disk. */
    public boolean hasData() {
        return metadataId != 0;
    }

    /** Returns whether the node's log may still grow, or has entries that are not reported yet. */
    public boolean isServing() {
        return doubt.equals(Optional.of(Doubt.SERVING));
    }

    /** Returns this status with the given doubt in place of its own. */
    public ReplicaStatus withDoubt(Optional<Doubt> next) {
        return new ReplicaStatus(position, metadataId, hot, caughtUp, next);
    }

    /**
     * Returns the status of a node that has opened the gate in the given epoch. Its log belongs to that epoch and it is
     * not a hot standby, even if a delayed status update states otherwise.
     */
    public ReplicaStatus servingIn(long epoch) {
        var served = new Position(Math.max(epoch, position.epoch()), position.version());
        return new ReplicaStatus(served, metadataId, false, false, Optional.of(Doubt.SERVING));
    }
}

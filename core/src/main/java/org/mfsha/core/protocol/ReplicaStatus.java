package org.mfsha.core.protocol;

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
 */
public record ReplicaStatus(Position position, long metadataId, boolean hot, boolean caughtUp) {
    /** The status of a node without metadata. */
    public static final ReplicaStatus EMPTY = new ReplicaStatus(Position.NONE, 0, false);

    /** Creates the status of a node that is caught up if and only if it is hot. */
    public ReplicaStatus(Position position, long metadataId, boolean hot) {
        this(position, metadataId, hot, hot);
    }

    /** Returns whether the node has metadata. A newly started agent reports none until it has read its disk. */
    public boolean hasData() {
        return metadataId != 0;
    }

    /**
     * Returns the status of a node that has opened the gate in the given epoch. Its log belongs to that epoch and it is
     * not a hot standby, even if a delayed status update states otherwise.
     */
    public ReplicaStatus servingIn(long epoch) {
        var served = new Position(Math.max(epoch, position.epoch()), position.version());
        return new ReplicaStatus(served, metadataId, false);
    }
}

package org.mfsha.core.protocol;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;

/**
 * A leader's declaration that it has stopped serving permanently, so that no node needs to wait for its lease to
 * expire.
 *
 * @param epoch the epoch that has ended
 * @param holder the former leader, which still has the log up to {@code end}
 * @param end the end of the former leader's log; an epoch earlier than {@code epoch} means that the leader never served
 *     in {@code epoch}
 * @param successor the node that should become the next leader, if the former leader has chosen one
 * @param planned whether the operator requested the resignation
 */
public record Resignation(long epoch, NodeId holder, Position end, Optional<NodeId> successor, boolean planned) {
    /**
     * Returns whether a node at the given position has all entries: clients were drained before the resignation, and
     * the position has reached the end of the log.
     */
    public boolean isLosslessFor(Position position) {
        return planned && position.version() >= end.version();
    }

    /** Returns whether the epoch ended without serving, and therefore has no entries. */
    public boolean neverServed() {
        return end.epoch() < epoch;
    }
}

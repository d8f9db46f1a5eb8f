package org.mfsha.core.replica;

import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;

/**
 * The log position up to which the cluster may rely on this node, because the node has acknowledged the entries to a
 * leader or to clients. A log that ends earlier has lost some of them, whatever the cause, and is no proof of a
 * complete log until it has regained them. The position becomes obsolete when the node enters a later leader's log.
 *
 * @param end the position after the last acknowledged entry
 */
public record AcknowledgedPosition(Position end) {
    /** The value of a node that has acknowledged nothing. */
    public static final AcknowledgedPosition NONE = new AcknowledgedPosition(Position.NONE);

    /** Returns the later of this position and another one in the log that has the given lineage. */
    public AcknowledgedPosition including(Position acknowledged, Lineage lineage) {
        return isMissingFrom(acknowledged, lineage) ? this : new AcknowledgedPosition(acknowledged);
    }

    /** Returns whether a log with the given end and lineage lacks an acknowledged entry. An epoch bump adds none. */
    public boolean isMissingFrom(Position log, Lineage lineage) {
        return lineage.normalise(log).isBehind(lineage.normalise(end));
    }
}

package org.mfsha.moosefs.recovery;

import java.util.List;

/**
 * The cases in which the proxy stopped waiting for appends that the previous master may have reserved. Immutable.
 *
 * @param inodes the files to which an append was admitted because a timeout expired; at most {@link #MAX_INODES}
 * @param absentSessions the sessions with unknown reservations that did not reconnect in time. The proxy does not see
 *     later appends to their files
 */
public record AppendRisks(List<Long> inodes, List<Long> absentSessions) {
    /** The state while no timeout has expired. */
    public static final AppendRisks NONE = new AppendRisks(List.of(), List.of());

    /** Limits the memory and the log messages. */
    public static final int MAX_INODES = 1_000;

    /** Copies the lists. */
    public AppendRisks {
        inodes = List.copyOf(inodes);
        absentSessions = List.copyOf(absentSessions);
    }
}

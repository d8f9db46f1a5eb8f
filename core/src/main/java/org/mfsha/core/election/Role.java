package org.mfsha.core.election;

import org.mfsha.core.Timing;

/**
 * Base class of a node's roles and of their collaborators. An instance handles one event at one point in time, and
 * keeps everything that outlasts the event in {@link NodeState}. Not thread-safe.
 */
abstract class Role {
    /** The deadline of a role that has no pending timeout. */
    static final long NEVER = Long.MAX_VALUE;

    final Context context;
    final NodeState state;
    final Timing timing;

    /** The time of the event, in nanoseconds of the node's clock. */
    final long now;

    Role(Context context) {
        this.context = context;
        this.state = context.state;
        this.timing = context.timing;
        this.now = context.now;
    }

    /** Returns the current timeout for one stage of an election, in nanoseconds. */
    final long electionTimeout() {
        return state.electionTimeoutNanos(timing);
    }
}

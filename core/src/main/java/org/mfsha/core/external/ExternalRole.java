package org.mfsha.core.external;

import org.mfsha.core.Timing;

/**
 * Base class of a node's roles under external election. An instance handles one event at one point in time, and keeps
 * everything that outlasts the event in {@link ExternalState}. Not thread-safe.
 */
abstract class ExternalRole {
    final ExternalContext context;
    final ExternalState state;
    final Timing timing;

    /** The time of the event, in nanoseconds of the node's clock. */
    final long now;

    ExternalRole(ExternalContext context) {
        this.context = context;
        this.state = context.state;
        this.timing = context.timing;
        this.now = context.now;
    }
}

package org.mfsha.core.election;

import java.util.List;
import java.util.OptionalLong;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;

/**
 * The election logic of one node: takes an event and returns actions. Implementations are pure and not thread-safe.
 * Times are nanoseconds of the node's clock.
 */
public interface ElectionStateMachine {
    /** Handles an event and returns the actions to execute, in order. */
    List<Action> handle(Event event, long now);

    /** Returns the time by which the runtime must deliver an {@link Event.Tick}, or empty if no timeout is pending. */
    OptionalLong nextDeadline(long now);

    /** Returns the node's current view of the cluster. */
    Coordinator.View view(long now);
}

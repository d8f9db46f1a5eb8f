package org.mfsha.core.simulation;

import java.util.List;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;

/** Checks that each operator command gets exactly one immediate reply, and that no other event gets a reply. */
final class EveryCommandGetsOneReply implements Invariant {
    @Override
    public void onEventHandled(SimNode node, Event event, List<Action> actions) {
        int replies = 0;
        for (Action action : actions) { // A loop is faster than a stream, and this runs for every event.
            replies += action instanceof Action.CommandResult ? 1 : 0;
        }
        int expected = event instanceof Event.Command ? 1 : 0;
        if (replies != expected) {
            throw new Violation("S0: " + node.id() + " replied " + replies + " times to " + event);
        }
    }
}

package org.mfsha.core.search;

import java.util.List;
import org.mfsha.core.election.NormalizedState.RoundShift;
import org.mfsha.core.protocol.Action;

/**
 * The result of handling one event in one node state.
 *
 * @param state the ID of the node's next state
 * @param effects the effects, in order
 * @param idle whether the event changes nothing and has no effects
 */
record Outcome(int state, List<Effect> effects, RoundShift roundShift, boolean idle) {
    /** An externally visible result of a decision. */
    sealed interface Effect {
        /** A message is sent. */
        record Sent(int envelope) implements Effect {}

        /** Any other action is executed. */
        record Executed(Action action) implements Effect {}
    }

    /** Returns whether the effect at the given index is a disk write, which a crash can prevent. */
    boolean writes(int index) {
        return effects.get(index) instanceof Effect.Executed(Action.Persist _);
    }
}

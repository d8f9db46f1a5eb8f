package org.mfsha.core.election;

import java.util.List;
import org.mfsha.core.election.NormalizedState.NodeSettings;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;

/**
 * A node whose state is not normalized, used as the reference that {@link NormalizedState} is compared with. Not
 * thread-safe.
 */
public final class ReferenceNode {
    private final NodeSettings settings;
    private final NodeState state;
    private long now;

    /** Creates a node that starts at the given time on its clock. */
    public ReferenceNode(NodeSettings settings, VoterState voterState, long now) {
        this.settings = settings;
        this.state = new NodeState(voterState, InSyncSet.UNKNOWN, now);
        state.inSync = settings.normalize(state.inSync);
        this.now = now;
    }

    /** Advances the clock. */
    public void advanceClock(long nanos) {
        now += nanos;
    }

    /** Returns whether the node's next deadline has been reached. */
    public boolean isDue() {
        return coordinator().nextDeadline(now).orElse(Long.MAX_VALUE) <= now;
    }

    /** Handles an event and returns the resulting actions. */
    public List<Action> on(Event event) {
        List<Action> actions = coordinator().handle(event, now);
        state.inSync = settings.normalize(state.inSync); // StateNormalizer does the same.
        return actions;
    }

    /** Returns the given actions in normalized form. */
    public List<Action> normalized(List<Action> actions) {
        var normalizer = new ActionNormalizer(settings, state, now);
        return actions.stream().map(normalizer::normalize).toList();
    }

    private Coordinator coordinator() {
        return new Coordinator(settings.members(), settings.timing(), state);
    }

    /** Returns the node's persistent voter state. */
    public VoterState voterState() {
        return state.voter.voterState();
    }
}

package org.mfsha.core.protocol;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.mfsha.core.NodeId;

/** Collects, in order, the actions that the core produces while it handles one event. Not thread-safe. */
public abstract class Actions {
    private final List<Action> actions = new ArrayList<>();

    /** Appends an action. */
    public final void emit(Action action) {
        actions.add(action);
    }

    /** Logs a message for the operator. */
    public final void log(String text) {
        emit(new Action.LogMessage(text));
    }

    /** Replies to the current command of the operator or the external failover manager. */
    public final void reply(boolean accepted, String text) {
        emit(new Action.CommandResult(accepted, text));
    }

    /** Sends a message to a node. */
    public final void send(NodeId to, Message message) {
        emit(new Action.Send(to, message));
    }

    /** Sends a message to several nodes. */
    public final void send(Collection<NodeId> nodes, Message message) {
        nodes.forEach(node -> send(node, message));
    }

    /** Returns the actions collected so far. */
    public final List<Action> actions() {
        return List.copyOf(actions);
    }
}

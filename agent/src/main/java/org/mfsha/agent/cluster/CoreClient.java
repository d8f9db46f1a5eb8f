package org.mfsha.agent.cluster;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.election.Coordinator.View;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.node.control.OperationException;

/** Submits operator commands to the core and waits for their effect on the core's view. Thread-safe. */
public final class CoreClient {
    private static final long REPLY_TIMEOUT_SECONDS = 2;

    private final EventQueue events;
    private final CurrentView currentView;

    public CoreClient(EventQueue events, CurrentView currentView) {
        this.events = events;
        this.currentView = currentView;
    }

    /** Returns the core's current view. */
    public View view() {
        return currentView.get();
    }

    /** Notifies the core that this node's data or readiness has changed. */
    public void notifySelfChanged() {
        events.selfChanged();
    }

    /** Submits a command and returns the result. The core accepts or rejects a command immediately. */
    public Action.CommandResult submit(Event.Command command) throws OperationException {
        try {
            return events.submit(command).get(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            throw interrupted();
        } catch (ExecutionException | TimeoutException e) {
            throw new OperationException("the agent's core thread is not responding: check the agent's log");
        }
    }

    /**
     * Submits a command and returns the core's message if the command is accepted.
     *
     * @param errorPrefix the prefix of the error message
     * @throws OperationException if the core rejects the command
     */
    public String submitOrThrow(Event.Command command, String errorPrefix) throws OperationException {
        Action.CommandResult result = submit(command);
        if (!result.accepted()) {
            throw new OperationException(errorPrefix + result.text());
        }
        return result.text();
    }

    /** Waits until the core's view satisfies a condition. Returns false on timeout. */
    public boolean await(Predicate<View> condition, Duration timeout) throws OperationException {
        try {
            return currentView.await(condition, timeout);
        } catch (InterruptedException e) {
            throw interrupted();
        }
    }

    /** Returns whether this node is the leader and its mfsmaster is serving. */
    public static boolean isServing(View view) {
        return view.leading().filter(LeaderStage.SERVING::equals).isPresent();
    }

    /** Returns whether there is a leader. If this node is the leader, its mfsmaster must also be serving. */
    public static boolean hasActiveLeader(View view) {
        return view.leader().isPresent() && (view.leading().isEmpty() || isServing(view));
    }

    /** Restores the thread's interrupt flag and returns the exception to throw for an interrupted wait. */
    private static OperationException interrupted() {
        Thread.currentThread().interrupt();
        return new OperationException("the operation was interrupted: check `mfsha status`");
    }
}

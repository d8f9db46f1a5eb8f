package org.mfsha.agent.admin.operations;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.PauseView;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Pause;
import org.mfsha.linux.BootClock;

/** Implements {@code mfsha pause}, which suspends automatic failover. It is executed on the leader. */
public final class PauseOperation implements RoutedOperation {
    /** Longer than the time for which a leader tries to get a pause accepted. */
    static final Duration OUTCOME_TIMEOUT = Duration.ofMillis(2_600);

    private final NodeId self;
    private final CoreClient core;

    public PauseOperation(NodeId self, CoreClient core) {
        this.self = self;
        this.core = core;
    }

    /**
     * Returns the note that is shown for a request: the user, the node and the reason.
     *
     * @throws OperationException if the note is not a single line, or is too long
     */
    public static String note(Map<String, Object> arguments) throws OperationException {
        String reason = RoutedOperation.stringArgument(arguments, "reason");
        String note = (RoutedOperation.stringArgument(arguments, "user") + "@"
                        + RoutedOperation.stringArgument(arguments, ORIGIN_NODE)
                        + (reason.isEmpty() ? "" : ": " + reason))
                .strip();
        if (note.length() > Pause.MAX_NOTE_LENGTH || note.chars().anyMatch(Character::isISOControl)) {
            throw new OperationException("invalid reason: it must be a single line of at most " + Pause.MAX_NOTE_LENGTH
                    + " characters, including the user and node names (actual length: " + note.length() + ")");
        }
        return note;
    }

    private static long millis(Map<String, Object> arguments) throws OperationException {
        String text = RoutedOperation.stringArgument(arguments, "millis");
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new OperationException("invalid number of milliseconds: '" + text + "'");
        }
    }

    @Override
    public NodeId targetNode(Map<String, Object> arguments) throws OperationException {
        millis(arguments);
        note(arguments);
        return core.view().leader().orElse(self);
    }

    @Override
    public Object run(Map<String, Object> arguments, Consumer<String> progress) throws OperationException {
        long millis = millis(arguments);
        long nanos = TimeUnit.MILLISECONDS.toNanos(millis);
        long earliestEnd = BootClock.nanos() + nanos;
        core.submitOrThrow(new Event.PauseRequested(nanos, note(arguments)), "could not pause: ");
        core.await(view -> isPaused(view, earliestEnd) || view.pause().isEmpty(), OUTCOME_TIMEOUT);
        if (!isPaused(core.view(), earliestEnd)) {
            throw new OperationException(
                    "could not pause: too few nodes accepted the pause in time; `mfsha status` shows which nodes are unreachable");
        }
        return "paused until " + Instant.ofEpochSecond((System.currentTimeMillis() + millis) / 1_000) + ": " + self
                + " remains the leader and no node takes over, even after a failure; `mfsha resume` ends the pause";
    }

    private static boolean isPaused(Coordinator.View view, long earliestEnd) {
        return view.pause()
                .filter(pause -> pause.phase() == PauseView.Phase.PAUSED && pause.untilNanos() >= earliestEnd)
                .isPresent();
    }
}

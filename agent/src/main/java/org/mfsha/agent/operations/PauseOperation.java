package org.mfsha.agent.operations;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.PauseView;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Pause;
import org.mfsha.linux.BootClock;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;

/** Implements {@code mfsha pause}, which suspends automatic failover. It is executed on the leader. */
public final class PauseOperation implements RoutedOperation<Api.Pause, Outcome> {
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
    static String note(String user, String node, String reason) throws OperationException {
        String note = (user + "@" + node + (reason.isEmpty() ? "" : ": " + reason)).strip();
        if (note.length() > Pause.MAX_NOTE_LENGTH || note.chars().anyMatch(Character::isISOControl)) {
            throw new OperationException("invalid reason: it must be a single line of at most " + Pause.MAX_NOTE_LENGTH
                    + " characters, including the user and node names (actual length: " + note.length() + ")");
        }
        return note;
    }

    @Override
    public NodeId targetNode(Api.Pause request) throws OperationException {
        note(request.user(), self.name(), request.reason()); // Rejects an invalid note before it is forwarded.
        return core.view().leader().orElse(self);
    }

    @Override
    public Outcome run(Api.Pause request, Caller caller) throws OperationException {
        long millis = request.millis();
        long nanos = TimeUnit.MILLISECONDS.toNanos(millis);
        long earliestEnd = BootClock.nanos() + nanos;
        String note = note(request.user(), caller.origin(), request.reason());
        core.submitOrThrow(new Event.PauseRequested(nanos, note), "could not pause: ");
        core.await(view -> isPaused(view, earliestEnd) || view.pause().isEmpty(), OUTCOME_TIMEOUT);
        if (!isPaused(core.view(), earliestEnd)) {
            throw new OperationException("could not pause: too few nodes accepted the pause in time; "
                    + "`mfsha status` shows which nodes are unreachable");
        }
        return Outcome.of(
                "paused until " + Instant.ofEpochSecond((System.currentTimeMillis() + millis) / 1_000) + ": " + self
                        + " remains the leader and no node takes over, even after a failure; "
                        + "`mfsha resume` ends the pause");
    }

    private static boolean isPaused(Coordinator.View view, long earliestEnd) {
        return view.pause()
                .filter(pause -> pause.phase() == PauseView.Phase.PAUSED && pause.untilNanos() >= earliestEnd)
                .isPresent();
    }
}

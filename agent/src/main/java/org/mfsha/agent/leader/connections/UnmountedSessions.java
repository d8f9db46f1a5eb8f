package org.mfsha.agent.leader.connections;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.moosefs.wire.ProtocolException;

/**
 * Removes the sessions of the mounts that were unmounted shortly before the takeover. Not thread-safe.
 *
 * <p>The previous mfsmaster would have removed them within 130 s. The new one does not know of the unmounts, and would
 * keep these sessions and their file locks for SESSION_SUSTAIN_TIME, a day by default (sessions.c, sessions_check;
 * 3.0.117 and 4.59.2). A later leader might also wait for these mounts, and report their open files as being at risk.
 *
 * <p>A late removal does no harm, because mfsmount never resumes a session that it has closed (mastercomm.c,
 * fs_nop_thread), and the session's ID is not reused.
 */
public final class UnmountedSessions implements LeaderTask {
    private static final Logger LOG = System.getLogger(UnmountedSessions.class.getName());

    /** Nothing waits for the removal, so the clients that are reconnecting go first. */
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    /** Sends the request to the serving mfsmaster. */
    public interface Remover {
        /** Returns whether the session no longer exists. mfsmaster refuses to remove one that is connected. */
        boolean remove(long session) throws IOException;
    }

    private final Queue<Long> remaining;
    private final Remover remover;

    /** Creates the task for the sessions whose clients are known to have unmounted. */
    public UnmountedSessions(Set<Long> sessions, Remover remover) {
        this.remaining = new ArrayDeque<>(sessions);
        this.remover = remover;
    }

    @Override
    public Duration begin() {
        return INTERVAL;
    }

    @Override
    public Optional<Duration> runRound() {
        try {
            for (; !remaining.isEmpty(); remaining.remove()) {
                remove(remaining.element());
            }
            return Optional.empty();
        } catch (ProtocolException e) {
            LOG.log(Level.WARNING, "keeping the sessions of unmounted mounts until they expire: {0}", e.getMessage());
            return Optional.empty();
        } catch (IOException e) {
            // The health check reports an mfsmaster that does not reply.
            LOG.log(Level.DEBUG, () -> "could not remove the session of an unmounted mount: " + e.getMessage());
            return Optional.of(INTERVAL);
        }
    }

    private void remove(long session) throws IOException {
        if (remover.remove(session)) {
            LOG.log(Level.INFO, "session " + session + " was unmounted before the takeover, and is now removed");
        } else {
            LOG.log(Level.WARNING, "keeping session " + session + ", because a client has used it after its unmount");
        }
    }
}

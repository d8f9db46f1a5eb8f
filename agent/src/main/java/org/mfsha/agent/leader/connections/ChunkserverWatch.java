package org.mfsha.agent.leader.connections;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Decides whether the leader has lost all of its chunkservers, which blocks every read and write. Uses no clock.
 * {@link #check} is called by one thread; {@link #problem} may be called by any thread.
 */
final class ChunkserverWatch {
    /**
     * How long no chunkserver may be connected before that is reported. Longer than the default
     * MASTER_RECONNECTION_DELAY of 5 s (masterconn.c, 3.0.117).
     */
    static final long GRACE_NANOS = Duration.ofSeconds(7).toNanos();

    private static final Logger LOG = System.getLogger(ChunkserverWatch.class.getName());

    /** Requests mfsmaster's list of chunkservers. */
    interface Source {
        ChunkserverList list() throws IOException;
    }

    private final Source source;
    private long connectedAtNanos;
    private volatile Optional<Problem> problem = Optional.empty();

    ChunkserverWatch(Source source, long nowNanos) {
        this.source = source;
        this.connectedAtNanos = nowNanos;
    }

    /**
     * Checks whether all chunkservers have been disconnected for longer than the grace period, and updates
     * {@link #problem} accordingly.
     *
     * @param anyConnection whether the kernel lists a connection to the chunkserver port. If so, mfsmaster need not be
     *     asked for its list
     */
    void check(boolean anyConnection, long nowNanos) {
        if (anyConnection) {
            connectedAtNanos = nowNanos;
        }
        problem = nowNanos - connectedAtNanos < GRACE_NANOS ? Optional.empty() : confirm(nowNanos);
    }

    private Optional<Problem> confirm(long nowNanos) {
        List<Chunkserver> known;
        try {
            known = source.list().servers();
        } catch (IOException e) {
            // An mfsmaster that does not reply is reported by the health check.
            LOG.log(Level.DEBUG, "could not list the chunkservers: {0}", e.getMessage());
            return problem;
        }
        // A new file system has no chunkservers, and therefore no data that a client could wait for.
        if (known.isEmpty() || known.stream().anyMatch(Chunkserver::connected)) {
            connectedAtNanos = nowNanos;
            return Optional.empty();
        }
        return Optional.of(ProblemId.NO_CHUNKSERVERS.problem(
                Problem.CLUSTER,
                "no chunkserver is connected to mfsmaster, so clients can neither read nor write files",
                "check that the chunkservers are running, and that they can reach the virtual IP"));
    }

    /** Returns a problem while no chunkserver is connected. */
    Optional<Problem> problem() {
        return problem;
    }
}

package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.node.config.Host;
import org.mfsha.node.status.RecoveryStatus;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.TakeoverRecord;

/**
 * Delays the agent's exit shortly after a takeover if this host has a chunkserver. When the host shuts down, systemd
 * stops the chunkserver only after the agent. Stateless.
 *
 * <p>A chunkserver that stops too soon after a takeover does harm in two ways (4.59.2):
 *
 * <ul>
 *   <li>mfsmaster refuses writes to chunks that lack a copy. It does so until all chunkservers have registered
 *       (chunks.c).
 *   <li>Only a connected chunkserver can request the temporary maintenance mode when it stops. Without that mode,
 *       mfsmaster replicates all its chunks (csdb.c, csdb_temporary_maintenance_mode).
 * </ul>
 */
final class LocalChunkserver {
    private static final Logger LOG = System.getLogger(LocalChunkserver.class.getName());

    /** The time in which the chunkserver reconnects to a new mfsmaster, with the default MASTER_RECONNECTION_DELAY. */
    private static final Duration MASTER_STARTUP = Duration.ofSeconds(6);

    /**
     * The longest delay of the exit, even if registration takes longer. It must be well within the unit's
     * TimeoutStopSec.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private LocalChunkserver() {}

    /**
     * Returns whether a chunkserver runs on this host. One that does not listen on the default port is found only if
     * the leader has reported its connection.
     *
     * @param masterPort the port at which mfsmaster accepts chunkservers
     */
    static boolean exists(KnownConnections connections, int masterPort) {
        Host host = Host.local();
        try {
            return connections.to(masterPort).stream()
                            .anyMatch(known -> host.hasAddress(known.client().getAddress()))
                    || !TcpConnections.listening(Set.of(ChunkserverList.DEFAULT_PORT))
                            .isEmpty();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not check whether this host has a chunkserver: {0}", e.getMessage());
            return false;
        }
    }

    /**
     * Waits until another node's mfsmaster can do without the chunkserver, for at most {@link #TIMEOUT}.
     *
     * @return whether it had to wait
     */
    static boolean awaitDispensable(CurrentView view, Supplier<Status> status) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        boolean waited = false;
        try {
            while (view.get().leader().isPresent()
                    && view.get().leading().isEmpty()
                    && isNeeded(status.get(), Instant.now())
                    && System.nanoTime() - deadline < 0) {
                if (!waited) {
                    LOG.log(
                            Level.INFO,
                            "waiting before the exit, because the new leader needs this host's chunkserver");
                    waited = true;
                }
                Thread.sleep(POLL_INTERVAL); // The leader's state arrives with its heartbeats.
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return waited;
    }

    /** Returns whether the elected leader's mfsmaster is not listening yet, has just started, or is registering. */
    static boolean isNeeded(Status status, Instant now) {
        Optional<Instant> listeningAt = status.lastTakeover()
                .filter(takeover -> status.leader().equals(Optional.of(takeover.leader())))
                .flatMap(TakeoverRecord::listeningAt);
        return listeningAt.isEmpty()
                || now.isBefore(listeningAt.get().plus(MASTER_STARTUP))
                || status.leader().filter(status::lacksReportOf).isPresent()
                || status.recovery()
                        .filter(recovery -> recovery.phase() == RecoveryStatus.Phase.REGISTRATION)
                        .isPresent();
    }
}

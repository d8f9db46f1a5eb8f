package org.mfsha.agent.leader.connections;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.node.storage.KnownChunkservers;
import org.mfsha.node.workers.Workers;

/**
 * Connects once to each chunkserver that is absent after a takeover, so that it notices a dead connection to a previous
 * master. The new leader also resets such connections directly, but only those that the previous leader has reported to
 * it.
 *
 * <p>A chunkserver checks the timeouts of that connection only when {@code poll} reports an event on any of its sockets
 * (main.c, mainloop, 4.59.2; 3.0.117 checks them every 10 ms). It sends nothing while it waits for the reply to its
 * registration (masterconn.c), so without a client it would wait forever.
 */
public final class ChunkserverWakeup implements LeaderTask {
    private static final Logger LOG = System.getLogger(ChunkserverWakeup.class.getName());

    /**
     * The delay before the first attempt. An earlier one would have no effect, because a chunkserver tests its
     * connection to the master only after it has sent nothing for a second (masterconn.c, masterconn_serve).
     */
    private static final long FIRST_DELAY_MILLIS = 1_000;

    private static final long MAX_DELAY_MILLIS = Duration.ofMinutes(1).toMillis();

    private final ChunkserverWatch.Source source;
    private final KnownChunkservers known;

    /** The endpoints of the chunkservers that have connected to this master, or have accepted a connection. */
    private final Set<String> awake = ConcurrentHashMap.newKeySet();

    private long delayMillis;

    /** Creates the task, which takes the list of chunkservers from the monitor. */
    public ChunkserverWakeup(ConnectionMonitor monitor, KnownChunkservers known) {
        this(monitor::listChunkservers, known);
    }

    ChunkserverWakeup(ChunkserverWatch.Source source, KnownChunkservers known) {
        this.known = known;
        this.source = source;
    }

    @Override
    public Duration begin() {
        delayMillis = FIRST_DELAY_MILLIS;
        return Duration.ofMillis(delayMillis);
    }

    /**
     * Connects to the absent chunkservers until each has accepted a connection or has connected to mfsmaster.
     * Failures are retried at growing intervals, because the network may return later than the
     * nodes after a power failure.
     */
    @Override
    public Optional<Duration> runRound() throws InterruptedException {
        delayMillis = Math.min(2 * delayMillis, MAX_DELAY_MILLIS);
        return wakeAbsent() ? Optional.empty() : Optional.of(Duration.ofMillis(delayMillis));
    }

    /**
     * Connects to all chunkservers that are still absent, in parallel and for up to two seconds. Returns whether every
     * chunkserver has now accepted a connection or has connected to mfsmaster.
     */
    boolean wakeAbsent() throws InterruptedException {
        List<Chunkserver> servers;
        try {
            servers = source.list().servers();
        } catch (IOException e) {
            // An mfsmaster that does not reply is reported by the health check.
            LOG.log(Level.DEBUG, "could not list the chunkservers: {0}", e.getMessage());
            return false;
        }
        servers.stream().filter(Chunkserver::connected).forEach(server -> awake.add(server.endpoint()));
        List<Thread> attempts = servers.stream()
                .filter(server -> !awake.contains(server.endpoint()))
                .map(server -> Workers.startVirtual("wake-chunkserver", () -> wake(server)))
                .toList();
        for (Thread attempt : attempts) {
            attempt.join(); // The probe has a timeout.
        }
        return servers.stream().map(Chunkserver::endpoint).allMatch(awake::contains);
    }

    private void wake(Chunkserver server) {
        if (known.isReachable(server)) {
            awake.add(server.endpoint());
        }
    }
}

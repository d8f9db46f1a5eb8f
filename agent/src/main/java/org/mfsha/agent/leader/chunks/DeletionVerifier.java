package org.mfsha.agent.leader.chunks;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.DeletionProtocol;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.agent.vip.MasterConnections;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.recovery.deletions.Deletion;
import org.mfsha.moosefs.recovery.deletions.DeletionCheck;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverProbe;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.KnownChunkservers;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Sends the requests of a {@link DeletionCheck} to the chunkservers. {@link #runRound} runs on one thread; the other
 * methods may be called by any thread.
 */
final class DeletionVerifier implements LeaderTask {
    private static final Logger LOG = System.getLogger(DeletionVerifier.class.getName());
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration INTERVAL = Duration.ofMillis(250);

    /**
     * The chunkservers' connections are listed only once in this many rounds. Listing them is expensive, and a
     * chunkserver tries to reconnect only every 5 s by default.
     */
    private static final int ROUNDS_PER_LISTING = 4;

    private final MasterEndpoint endpoint;
    private final MasterConnections connections;
    private final DeletionProtocol record;
    private final KnownChunkservers known;
    private final DeletionCheck check;
    private final CountDownLatch closed;
    private long round;

    /** The chunkservers that are being asked. */
    @GuardedBy("this")
    private final Set<String> busy = new HashSet<>();

    @GuardedBy("this")
    private final Set<String> failed = new HashSet<>();

    /**
     * Creates the verifier of the deletions that this leader has inherited.
     *
     * @param closed released when the node stops serving
     */
    DeletionVerifier(
            MasterEndpoint endpoint,
            MasterConnections connections,
            DeletionProtocol record,
            KnownChunkservers known,
            DeletionCheck check,
            CountDownLatch closed) {
        this.endpoint = endpoint;
        this.connections = connections;
        this.record = record;
        this.known = known;
        this.check = check;
        this.closed = closed;
    }

    @Override
    public Duration begin() {
        round = 0;
        return INTERVAL;
    }

    /**
     * Verifies deletions until this node stops serving. The work does not end with the recovery, because a chunkserver
     * may return late, and so may a node that has recorded further deletions.
     */
    @Override
    public Optional<Duration> runRound() {
        if (round % ROUNDS_PER_LISTING == 0 && record.awaitsReplies()) {
            findClosedConnections();
        }
        if (!record.inherited().isEmpty()) {
            poll();
        }
        round++;
        return Optional.of(INTERVAL);
    }

    private void findClosedConnections() {
        long listedAt = BootClock.nanos();
        try {
            Set<Long> open = connections.chunkserverConnections().stream()
                    .map(TcpConnections.Connection::remote)
                    .map(peer -> Deletion.connectionOf(peer.getAddress().getAddress(), peer.getPort()))
                    .collect(Collectors.toSet());
            record.connectionsListed(open, listedAt);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not list the connections of the chunkservers: {0}", e.getMessage());
        }
    }

    private void poll() {
        long requestedAt = BootClock.nanos();
        try (MasterProbe master = endpoint.probeMaster(REQUEST_TIMEOUT)) {
            ChunkserverList list = master.chunkservers();
            List<String> sources = connections.chunkserverConnections().stream()
                    .map(connection -> connection.remote().getAddress().getHostAddress())
                    .toList();
            advance(list, sources, requestedAt);
        } catch (IOException e) {
            // The health check and the registration monitor report an mfsmaster that does not reply properly.
            LOG.log(Level.DEBUG, () -> "could not list the chunkservers: " + e.getMessage());
        }
    }

    private synchronized void advance(ChunkserverList list, List<String> sources, long requestedAt) {
        if (closed.getCount() == 0) {
            return; // This node has stopped serving. If it serves again, another verifier owns the record.
        }
        check.observe(list, sources, requestedAt);
        Set<Deletion> inherited = record.inherited();
        List<Deletion> verified = check.verified(inherited, BootClock.nanos());
        if (!verified.isEmpty()) {
            record.finished(verified);
            LOG.log(Level.INFO, "verified the results of {0} interrupted deletions of chunk copies", verified.size());
        }
        check.due(inherited, BootClock.nanos()).forEach((server, chunks) -> {
            if (busy.add(server.endpoint())) {
                Workers.startVirtual("verify-deletions", () -> ask(server, chunks));
            }
        });
    }

    private void ask(Chunkserver server, Set<Long> chunks) {
        try (ChunkserverProbe probe = known.connect(server.socketAddress())) {
            for (long chunk : chunks) {
                ChunkserverProbe.Presence presence = probe.find(chunk);
                synchronized (this) {
                    check.replied(server, chunk, presence, BootClock.nanos());
                }
            }
        } catch (IOException e) {
            synchronized (this) {
                LOG.log(
                        failed.add(server.endpoint()) ? Level.WARNING : Level.DEBUG,
                        "could not ask chunkserver {0} about interrupted deletions, retrying: {1}",
                        server.endpoint(),
                        Failures.message(e));
            }
        } finally {
            synchronized (this) {
                busy.remove(server.endpoint());
            }
        }
    }

    /**
     * Returns what mfsmaster must still wait for before it may replicate and delete chunks, or empty if it may start.
     * Call this only when registration has finished.
     */
    synchronized Optional<String> blockerAfterRegistration() {
        long now = BootClock.nanos();
        check.registrationFinished(now);
        // Checked before the deletions are read, so that they include all those of the other nodes if it is true.
        boolean collected = record.isCollected(now);
        return check.blocker(collected, record.inherited(), now);
    }

    /**
     * Returns a problem if the interrupted deletions of connected chunkservers could not be verified.
     */
    @Override
    public synchronized List<Problem> problems() {
        Set<String> overdue = check.overdueChunkservers(record.inherited(), BootClock.nanos());
        return overdue.isEmpty()
                ? List.of()
                : List.of(ProblemId.DELETIONS_UNVERIFIED.problem(
                        Problem.CLUSTER,
                        "chunkservers " + String.join(", ", overdue) + " have not confirmed interrupted deletions,"
                                + " so mfsmaster may count copies that do not exist",
                        "check their disks, and that the leader can connect to them"));
    }
}

package org.mfsha.agent.leader.connections;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.mfsha.agent.recovery.Recovery;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.linux.net.Interposer;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.SessionList.Session;
import org.mfsha.node.status.Eviction;

/**
 * Describes and removes the sessions of the serving mfsmaster. It does not decide whether a mount has ended. A method
 * throws an {@link IOException} if mfsmaster does not reply within a few seconds. Thread-safe.
 */
public final class MasterSessions {
    private static final Logger LOG = System.getLogger(MasterSessions.class.getName());
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

    private final MasterEndpoint endpoint;
    private final long metadataId;
    private final Interposer interposer;
    private final Recovery recovery;
    private final MountMonitor monitor;
    private final EvictionFence fence;
    private final AbandonedChunkLocks chunkLocks;

    /** Creates the object for one leadership. */
    public MasterSessions(
            MasterEndpoint endpoint,
            long metadataId,
            Interposer interposer,
            Recovery recovery,
            MountMonitor monitor,
            EvictionFence fence,
            AbandonedChunkLocks chunkLocks) {
        this.endpoint = endpoint;
        this.metadataId = metadataId;
        this.interposer = interposer;
        this.recovery = recovery;
        this.monitor = monitor;
        this.fence = fence;
        this.chunkLocks = chunkLocks;
    }

    /** Returns the ID of the file system. Another one uses the same session IDs. */
    public long metadataId() {
        return metadataId;
    }

    /** Returns the sessions that have not been unmounted. */
    public List<Session> list() throws IOException {
        try (MasterProbe master = endpoint.probeMaster(REQUEST_TIMEOUT)) {
            return monitor.withLastAddresses(master.sessions().sessions());
        }
    }

    /** Returns the client's end of a session's connection; empty if it has none, or the interposer does not know it. */
    public Optional<InetSocketAddress> peerOf(Session session) {
        return session.connected() ? interposer.peerOf(session.id()) : Optional.empty();
    }

    /** Returns whether the session has tried to reconnect in the last seconds, and mfsmaster has refused it. */
    public boolean isRefused(Session session) {
        return monitor.isRefused(session.id());
    }

    /** See {@link MountMonitor#hostOf}. */
    public boolean hasKnownHost(Session session) {
        return session.connected() || monitor.hostOf(session.id()).isPresent();
    }

    /** Returns the connections of the mounts and chunkservers at these dotted IPv4 addresses. */
    public List<TcpConnections.Entry> connectionsOf(Set<String> addresses) throws IOException {
        Set<Integer> ports = Set.of(endpoint.ports().clients(), endpoint.ports().chunkservers());
        return TcpConnections.entries(
                connection -> ports.contains(connection.local().getPort())
                        && addresses.contains(connection.remote().getAddress().getHostAddress()));
    }

    /**
     * Describes sessions for the operator, with the paths of the files that they have locked.
     *
     * @param progress receives a message after each step
     */
    public List<Eviction.Mount> describe(List<Session> sessions, Consumer<String> progress) throws IOException {
        try (MasterProbe master = endpoint.probeMaster(REQUEST_TIMEOUT)) {
            return new LockReport(master, progress).of(sessions);
        }
    }

    /**
     * Removes the sessions of mounts that have ended, and releases their chunk locks. The evidence may be
     * wrong, so the {@link EvictionFence} refuses such a mount if it returns.
     *
     * @param evidence completes the sentence "The mount has ended, because ...", for the log
     * @param progress receives a message after each step
     * @return the sessions that are still connected, and have therefore not been removed
     * @throws IOException also if the fence cannot be stored; no session has then been removed
     */
    public List<Session> remove(List<Session> sessions, String evidence, Consumer<String> progress)
            throws IOException, InterruptedException {
        List<Long> removed = new ArrayList<>();
        try {
            return sessions.isEmpty()
                    ? List.of()
                    : fence.remove(sessions, all -> removeFenced(all, evidence, progress, removed));
        } finally {
            chunkLocks.mountsEnded(removed);
        }
    }

    private List<Session> removeFenced(
            List<Session> sessions, String evidence, Consumer<String> progress, List<Long> removed) throws IOException {
        List<Session> connected = new ArrayList<>();
        try (MasterProbe master = endpoint.probeMaster(REQUEST_TIMEOUT)) {
            for (int start = 0; start < sessions.size(); start += MasterProbe.MAX_BATCH) {
                List<Session> batch = sessions.subList(start, Math.min(sessions.size(), start + MasterProbe.MAX_BATCH));
                Set<Long> refused =
                        master.removeSessions(batch.stream().map(Session::id).toList());
                for (Session session : batch) {
                    if (refused.contains(session.id())) {
                        connected.add(session);
                    } else {
                        removed.add(session.id());
                        logRemoval(session, evidence);
                    }
                }
                progress.accept("removed " + removed.size() + " of " + sessions.size() + " sessions");
            }
        }
        return connected;
    }

    private static void logRemoval(Session session, String evidence) {
        LOG.log(
                Level.INFO,
                "removed session {0} of the mount {1}:{2} and released its locks, because {3}",
                String.valueOf(session.id()),
                session.address(),
                session.mountPoint(),
                evidence);
    }

    /** Only sends the request; see {@link MasterProbe#removeSession}. */
    public boolean remove(long session) throws IOException {
        try (MasterProbe master = endpoint.probeMaster(REQUEST_TIMEOUT)) {
            return master.removeSession(session);
        }
    }

    /** Ends the remaining waits for a host that is off, given its dotted IPv4 addresses. */
    public void hostIsOff(Set<String> addresses) {
        recovery.hostIsOff(addresses);
        monitor.hostIsOff(addresses);
    }
}

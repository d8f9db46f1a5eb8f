package org.mfsha.agent.operations.mounts;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.leader.connections.MasterSessions;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.SessionList.Session;
import org.mfsha.node.control.Api.Evict;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.Eviction;

/**
 * Executes {@code mfsha evict} on the leader. The operator's statement is the evidence that the mounts have ended. The
 * search for {@link SignsOfLife} only catches a mistake. Thread-safe.
 */
final class EvictOperation implements MountOperations.Body<Evict, Eviction> {
    private static final Logger LOG = System.getLogger(EvictOperation.class.getName());

    /** Covers mfsmaster's own timeout, for a kernel that cannot reset a connection. */
    private static final Duration DISCONNECT_TIMEOUT = MooseConstants.SILENCE_TIMEOUT.plusSeconds(2);

    /** mfsmaster does not announce a disconnection. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final Members members;
    private final SignsOfLife signs;

    EvictOperation(Members members, SignsOfLife signs) {
        this.members = members;
        this.signs = signs;
    }

    @Override
    public Eviction run(Evict request, MasterSessions sessions, Caller caller)
            throws IOException, OperationException, InterruptedException {
        EvictionTarget target = EvictionTarget.of(request, members.cluster());
        List<String> found = new ArrayList<>(target.isWholeHost() ? signs.of(target, sessions) : List.of());
        List<Session> selected = target.select(sessions.list());
        found.addAll(target.signsIn(selected, sessions::isRefused));
        List<Eviction.Mount> mounts = new ArrayList<>();
        for (Session session : selected) {
            if (found.isEmpty() || !session.connected()) {
                mounts.add(sessions.describe(session));
            }
        }
        boolean evicts = found.isEmpty() && !request.dryRun();
        if (evicts) {
            evict(target, selected, sessions, "`mfsha evict " + request.host() + "` was run on " + caller.origin());
        }
        return new Eviction(request.host(), target.ipv4().stream().sorted().toList(), found, mounts, evicts);
    }

    private static void evict(EvictionTarget target, List<Session> selected, MasterSessions sessions, String evidence)
            throws IOException, OperationException, InterruptedException {
        if (selected.stream().anyMatch(Session::connected)) {
            disconnect(target, sessions);
        }
        List<Session> connected = sessions.remove(selected, evidence);
        if (!connected.isEmpty()) {
            throw new OperationException("session " + connected.getFirst().id() + " has just reconnected, so "
                    + target.name() + " is running. Its other mounts have been evicted: reboot it");
        }
        if (target.isWholeHost()) {
            sessions.hostIsOff(target.ipv4());
        }
    }

    /** Closes the connections of a host that has failed too recently for mfsmaster to have noticed. */
    private static void disconnect(EvictionTarget target, MasterSessions sessions)
            throws IOException, OperationException, InterruptedException {
        long deadline = BootClock.nanos() + DISCONNECT_TIMEOUT.toNanos();
        for (TcpConnections.Entry entry : sessions.connectionsOf(target.ipv4())) {
            if (SignsOfLife.isSilent(entry)) {
                reset(entry.connection());
            }
        }
        while (target.select(sessions.list()).stream().anyMatch(Session::connected)) {
            if (BootClock.nanos() - deadline >= 0) {
                throw new OperationException("refused, because a mount of " + target.name() + " is still connected");
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private static void reset(TcpConnections.Connection connection) {
        try {
            var _ = TcpConnections.reset(connection);
        } catch (IOException e) {
            LOG.log(
                    Level.INFO,
                    "waiting for mfsmaster to close the connection to {0}: {1}",
                    connection.remote(),
                    e.getMessage());
        }
    }
}

package org.mfsha.agent.operations.mounts;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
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
        List<Session> all = sessions.list();
        List<Session> selected = target.select(all, sessions::hasKnownHost);
        found.addAll(target.signsIn(selected, sessions::isRefused));
        var progress = new SparseProgress(caller);
        List<Eviction.Mount> mounts = sessions.describe(
                selected.stream()
                        .filter(session -> found.isEmpty() || !session.connected())
                        .toList(),
                progress);
        boolean evicts = found.isEmpty() && !request.dryRun();
        if (evicts) {
            String evidence = "`mfsha evict " + request.host() + "` was run on " + caller.origin();
            evict(target, selected, sessions, evidence, progress);
        }
        List<Session> doubtful = found.isEmpty() ? target.doubtful(all, sessions::hasKnownHost) : List.of();
        Optional<String> doubts =
                doubtful.isEmpty() ? Optional.empty() : target.describeDoubts(sessions.describe(doubtful, progress));
        if (evicts && doubts.isPresent()) {
            throw new OperationException("the eviction of " + request.host() + " may be incomplete: its "
                    + mounts.size() + " known mounts have been evicted, but " + doubts.get());
        }
        doubts.ifPresent(caller::progress);
        return new Eviction(request.host(), target.ipv4().stream().sorted().toList(), found, mounts, evicts);
    }

    /** Passes on one message a second, so that a short eviction prints none. */
    private static final class SparseProgress implements Consumer<String> {
        private static final long INTERVAL = Duration.ofSeconds(1).toNanos();

        private final Caller caller;
        private long sentAt = BootClock.nanos();

        SparseProgress(Caller caller) {
            this.caller = caller;
        }

        @Override
        public void accept(String message) {
            if (BootClock.nanos() - sentAt >= INTERVAL) {
                caller.progress(message);
                sentAt = BootClock.nanos();
            }
        }
    }

    private static void evict(
            EvictionTarget target,
            List<Session> selected,
            MasterSessions sessions,
            String evidence,
            Consumer<String> progress)
            throws IOException, OperationException, InterruptedException {
        if (selected.stream().anyMatch(Session::connected)) {
            disconnect(target, sessions);
        }
        List<Session> connected = sessions.remove(selected, evidence, progress);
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
        while (target.select(sessions.list(), sessions::hasKnownHost).stream().anyMatch(Session::connected)) {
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

package org.mfsha.agent.leader.connections;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.leader.connections.AbsentPeers.Peer;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.agent.recovery.Recovery.FormerPeers;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.moosefs.wire.LockSearch;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.ProtocolException;
import org.mfsha.moosefs.wire.SessionList;
import org.mfsha.moosefs.wire.SessionList.Session;
import org.mfsha.node.status.PeerCounts;
import org.mfsha.node.status.Problem;

/**
 * Polls mfsmaster for its sessions, and passes them to {@link MountHealth}, {@link AbsentPeers} and
 * {@link AbsentLocks}. The interval grows with mfsmaster's work for the list. {@link #runRound} runs on one thread; any
 * thread may call the other methods.
 */
public final class MountMonitor implements LeaderTask {
    private static final Logger LOG = System.getLogger(MountMonitor.class.getName());

    /** More than twice the interval at which a refused mount tries again. */
    private static final Duration MIN_INTERVAL = Duration.ofSeconds(5);

    private static final Duration MAX_RETRY_INTERVAL = Duration.ofMinutes(1);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);

    /** After this time, a round leaves the rest of the search for locks to the next one. */
    private static final Duration LOCK_QUERY_TIME = Duration.ofMillis(500);

    private final MasterEndpoint endpoint;
    private final Interposer interposer;
    private final PreviousMounts previous;
    private final Set<String> virtualIps;
    private final HostNames names;
    private final MountHealth health;
    private final AbsentPeers absentPeers;
    private final AbsentLocks absentLocks;
    private final Set<String> evictedHosts = ConcurrentHashMap.newKeySet();
    private final long startedAt = BootClock.nanos();
    private Duration interval = MIN_INTERVAL;
    private LockSearch search = new LockSearch(List.of());
    private volatile Optional<PeerCounts> mounts = Optional.empty();
    private volatile Set<Long> refused = Set.of();
    private volatile Set<Long> connected = Set.of();
    private volatile List<Problem> problems = List.of();

    /** The sessions that were disconnected in the first list after the takeover. */
    private volatile Optional<Map<Long, Session>> late = Optional.empty();

    /** Creates the monitor, which also awaits the peers of the previous leader. */
    public MountMonitor(
            MasterEndpoint endpoint,
            Interposer interposer,
            FormerPeers former,
            PreviousMounts previous,
            List<Inet4Address> virtualIps,
            HostNames names) {
        this.endpoint = endpoint;
        this.interposer = interposer;
        this.previous = previous;
        this.virtualIps = virtualIps.stream().map(Inet4Address::getHostAddress).collect(Collectors.toSet());
        this.names = names;
        this.absentPeers = AbsentPeers.of(former, endpoint, names::of);
        this.absentLocks = new AbsentLocks(names::of);
        this.health = new MountHealth(
                former.clients().stream()
                        .map(connection -> connection.client().getAddress().getHostAddress())
                        .collect(Collectors.toSet()),
                names::of);
    }

    @Override
    public Duration begin() {
        return MIN_INTERVAL;
    }

    @Override
    public Optional<Duration> runRound() {
        try (MasterProbe master = endpoint.probeMaster(REQUEST_TIMEOUT)) {
            SessionList list = master.sessions();
            interval = MIN_INTERVAL.plus(list.pause());
            examine(withLastAddresses(list.sessions()), master);
        } catch (IOException e) {
            // The status shows the mounts as unknown, and the health check reports an mfsmaster that does not reply.
            LOG.log(
                    e instanceof ProtocolException ? Level.WARNING : Level.DEBUG,
                    () -> "could not list the mounts: " + e.getMessage());
            mounts = Optional.empty();
            interval = interval.compareTo(MAX_RETRY_INTERVAL) < 0 ? interval.plus(MIN_INTERVAL) : interval;
        }
        return Optional.of(interval);
    }

    /**
     * Corrects the addresses of the sessions that have not reconnected since the takeover. mfsmaster lists the one from
     * its checkpoint, even if the changelog has changed it (sessions.c, infopeerip; 3.0.117 and 4.59.2).
     */
    List<Session> withLastAddresses(List<Session> sessions) {
        return sessions.stream()
                .map(session ->
                        session.connected() || interposer.peerOf(session.id()).isPresent()
                                ? session
                                : new Session(
                                        session.id(),
                                        previous.hosts().getOrDefault(session.id(), session.address()),
                                        session.mountPoint(),
                                        false,
                                        session.exactMountPoint()))
                .toList();
    }

    /**
     * Returns the dotted IPv4 address from which a session has last connected. Empty if that is not certain, or if it
     * is a virtual IP, which any earlier leader may have had.
     */
    public Optional<String> hostOf(long session) {
        return interposer
                .peerOf(session)
                .map(peer -> peer.getAddress().getHostAddress())
                .or(() -> previous.mayHaveMoved(session) ? Optional.empty() : Optional.of(previous.hostOf(session)))
                .filter(address -> !virtualIps.contains(address));
    }

    private void examine(List<Session> sessions, MasterProbe master) throws IOException {
        if (late.isEmpty()) {
            late = Optional.of(sessions.stream()
                    .filter(session -> !session.connected())
                    .collect(Collectors.toUnmodifiableMap(Session::id, session -> session, (first, _) -> first)));
        }
        MountHealth.Report report =
                health.update(sessions, interposer::refusals, Instant.now().truncatedTo(ChronoUnit.SECONDS));
        List<Problem> found = new ArrayList<>(report.problem().stream().toList());
        refused = report.refused();
        connected = connectedIds(sessions);
        absentLocks.update(sessions, this::isRefused);
        requestLocks(master);
        absentLocks.problem().ifPresent(found::add);
        if (absentPeers.awaitsPeers()) {
            absentPeers.forget(evictedHosts);
            absentPeers
                    .update(connectedPeers(sessions), Duration.ofNanos(BootClock.nanos() - startedAt))
                    .ifPresent(found::add);
        }
        found.stream()
                .filter(problem -> problems.stream().noneMatch(old -> old.id() == problem.id()))
                .forEach(problem -> LOG.log(Level.WARNING, problem.message()));
        mounts = Optional.of(report.mounts());
        problems = List.copyOf(found);
    }

    /** A failure must not hide what the list of sessions has already shown. The next round asks again. */
    private void requestLocks(MasterProbe master) {
        long deadline = BootClock.nanos() + LOCK_QUERY_TIME.toNanos();
        try {
            List<Long> unexamined = absentLocks.unexamined();
            search.retain(Set.copyOf(unexamined));
            if (search.isComplete() || search.sessions().isEmpty()) {
                search = new LockSearch(unexamined);
            }
            while (!search.isComplete() && BootClock.nanos() - deadline < 0) {
                search.advance(master);
            }
            for (long session : search.sessions()) {
                absentLocks.onFound(session, search.lockedFiles(session).size(), search.isComplete());
            }
        } catch (IOException e) {
            search = new LockSearch(List.of());
            LOG.log(Level.WARNING, "could not list the locks of an absent mount: {0}", e.getMessage());
        }
    }

    private List<Peer> connectedPeers(List<Session> sessions) throws IOException {
        Inet4Address local = endpoint.address();
        Stream<Peer> chunkservers =
                TcpConnections.established(
                                List.of(local), Set.of(endpoint.ports().chunkservers()))
                        .stream()
                        .map(connection -> new Peer(
                                AbsentPeers.CHUNKSERVER,
                                connection.remote().getAddress().getHostAddress()));
        Stream<Peer> clients = sessions.stream()
                .filter(Session::connected)
                .map(session -> new Peer(AbsentPeers.CLIENT, session.address()));
        return Stream.concat(clients, chunkservers).toList();
    }

    @Override
    public void release() {
        mounts = Optional.empty();
    }

    /** Returns the mounts; empty unless the latest poll has succeeded. */
    public Optional<PeerCounts> mounts() {
        return mounts;
    }

    /** Returns the host and the mount point of a session that did not reconnect at once after the takeover. */
    public Optional<String> nameOf(long session) {
        return late.map(sessions -> sessions.get(session))
                .map(found -> names.of(found.address()) + ":" + found.mountPoint());
    }

    /** Returns whether mfsmaster has refused a reconnection of the session between the last two polls. */
    boolean isRefused(long session) {
        return refused.contains(session);
    }

    /** Returns those of the sessions that are connected now. Asks mfsmaster only if one was at the last poll. */
    Set<Long> connectedAmong(Set<Long> sessions) throws IOException {
        if (sessions.stream().noneMatch(connected::contains)) {
            return Set.of();
        }
        try (MasterProbe master = endpoint.probeMaster(REQUEST_TIMEOUT)) {
            return connectedIds(master.sessions().sessions()).stream()
                    .filter(sessions::contains)
                    .collect(Collectors.toSet());
        }
    }

    private static Set<Long> connectedIds(List<Session> sessions) {
        return sessions.stream().filter(Session::connected).map(Session::id).collect(Collectors.toSet());
    }

    /** Stops waiting for the peers at these dotted IPv4 addresses. */
    void hostIsOff(Set<String> addresses) {
        evictedHosts.addAll(addresses);
    }

    /** See {@link AbsentPeers#awaitsPeers}. */
    public boolean awaitsPeers() {
        return absentPeers.awaitsPeers();
    }

    @Override
    public List<Problem> problems() {
        return problems;
    }
}

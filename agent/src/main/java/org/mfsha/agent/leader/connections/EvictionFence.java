package org.mfsha.agent.leader.connections;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.EvictionStore;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.agent.network.requests.EvictedSessions;
import org.mfsha.agent.network.requests.EvictedSessions.Evicted;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.wire.SessionList.Session;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.status.Problem;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Keeps a mount whose session has been removed from getting a new one, in which its programs would write without their
 * locks. Thread-safe.
 *
 * <p>A mount asks for a new session only after mfsmaster has replied that its old one is unknown (mastercomm.c,
 * fs_reconnect and fs_receive_thread; 3.0.117 to 4.59.2). The interposer discards that reply for the
 * {@link EvictedSessions}. A new mount never names an old session, so it is not affected.
 *
 * <p>The leader stores the list on a quorum before it removes a session. A new leader collects the copies of a quorum,
 * and its interposer discards the reply for every unknown session until then. So even a leader that has missed an
 * eviction enforces it.
 *
 * <p>The fence of a connected session is lifted. Its removal has failed or was lost, or another mount has got its ID
 * after a rollback, a restore or in a new file system. That mount must get a new session if this one expires.
 */
public final class EvictionFence implements LeaderTask {
    private static final Logger LOG = System.getLogger(EvictionFence.class.getName());
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    /** A node that replies later gets the list again in the next round. */
    private static final Duration EXCHANGE_TIMEOUT = Duration.ofSeconds(2);

    /** Bounds the wait for a node that sends heartbeats but no list, as one with an earlier release does. */
    private static final Duration COLLECTION_TIMEOUT = Duration.ofSeconds(15);

    /** Each one waits up to {@link #EXCHANGE_TIMEOUT}, so a slow disk does not make an eviction fail. */
    private static final int STORE_ATTEMPTS = 4;

    /** See {@link MountMonitor#connectedAmong}. */
    interface Connections {
        Set<Long> connectedAmong(Set<Long> sessions) throws IOException;
    }

    /** Removes sessions from mfsmaster, and returns those that are connected. */
    interface Remover {
        List<Session> remove(List<Session> sessions) throws IOException;
    }

    /**
     * The other nodes at one time.
     *
     * @param reachable the incarnation of each reachable one
     * @param voters those that count for a quorum
     * @param quorum the number of voters in a quorum, including this node
     * @param needsQuorum false with an external election, in which a single node can be the leader
     */
    record Peers(Map<NodeId, Long> reachable, Set<NodeId> voters, int quorum, boolean needsQuorum) {}

    /** The list that an agent process has last confirmed. */
    private record Copy(long incarnation, EvictedSessions sessions) {}

    private final EvictionStore store;
    private final long epoch;
    private final Supplier<Peers> peers;
    private final Connections connections;
    private final Requester requester;
    private final ObjLongConsumer<long[]> fence;
    private final ReturnedMounts returned;
    private final Map<NodeId, Copy> copies = new ConcurrentHashMap<>();

    /** Keeps a session from being found connected, then removed, and then losing its fence. */
    private final ReentrantLock removal = new ReentrantLock();

    private final long startedAt = BootClock.nanos();
    private volatile List<Problem> problems = List.of();

    @GuardedBy("this")
    private Optional<EvictedSessions> enforced = Optional.empty();

    /** @param fence see {@link Interposer#fenceSessions} */
    EvictionFence(
            EvictionStore store,
            long epoch,
            Supplier<Peers> peers,
            Connections connections,
            Requester requester,
            ObjLongConsumer<long[]> fence,
            ReturnedMounts returned) {
        this.store = store;
        this.epoch = epoch;
        this.peers = peers;
        this.connections = connections;
        this.requester = requester;
        this.fence = fence;
        this.returned = returned;
    }

    /** Creates the task for one leadership. */
    public static EvictionFence of(
            EvictionStore store,
            ClusterState cluster,
            Requester requester,
            long epoch,
            Interposer interposer,
            MountMonitor mounts,
            HostNames names) {
        return new EvictionFence(
                store,
                epoch,
                () -> peersOf(cluster),
                mounts::connectedAmong,
                requester,
                interposer::fenceSessions,
                new ReturnedMounts(interposer::fencedRefusals, names::of));
    }

    private static Peers peersOf(ClusterState cluster) {
        ClusterConfig config = cluster.members().cluster();
        Map<NodeId, Long> incarnations = new HashMap<>();
        for (var peer : config.peers()) {
            var node = new NodeId(peer.name());
            cluster.peers()
                    .of(node)
                    .filter(PeerTable.LastSeen::isReachable)
                    .ifPresent(seen -> incarnations.put(node, seen.incarnation()));
        }
        Set<NodeId> voters = config.peers().stream()
                .filter(peer -> peer.kind().votes())
                .map(peer -> new NodeId(peer.name()))
                .collect(Collectors.toSet());
        return new Peers(incarnations, voters, config.quorumSize(), !config.isExternal());
    }

    @Override
    public Duration begin() {
        return Duration.ZERO;
    }

    @Override
    public Optional<Duration> runRound() throws InterruptedException {
        liftConnected();
        exchange();
        Optional<Problem> problem = returned.update(store.get(), BootClock.nanos());
        if (problem.isPresent() && !problems.contains(problem.get())) {
            LOG.log(Level.WARNING, problem.get().message());
        }
        problems = problem.stream().toList();
        return Optional.of(INTERVAL);
    }

    private void liftConnected() throws InterruptedException {
        removal.lockInterruptibly();
        try {
            EvictedSessions before = store.get();
            Set<Long> connected = connections.connectedAmong(
                    before.fenced().stream().map(Evicted::id).collect(Collectors.toSet()));
            if (!connected.isEmpty()) {
                LOG.log(Level.INFO, "no longer fencing the sessions {0}, because they are connected", connected);
                var _ = store.merge(before.lift(connected));
            }
        } catch (IOException e) {
            // Other checks report an mfsmaster that does not reply, and a disk that cannot be written.
            LOG.log(Level.DEBUG, "could not lift the fences of connected sessions: {0}", e.getMessage());
        } finally {
            removal.unlock();
        }
    }

    /**
     * Fences sessions, which has no effect while they exist, and then removes them.
     *
     * @return the sessions that are connected, and have therefore not been removed
     * @throws IOException if the remover fails, or before any removal if too few nodes have stored the fence
     */
    List<Session> remove(List<Session> sessions, Remover remover) throws IOException, InterruptedException {
        removal.lockInterruptibly();
        try {
            add(sessions);
            return remover.remove(sessions);
        } finally {
            removal.unlock();
        }
    }

    private void add(List<Session> sessions) throws IOException, InterruptedException {
        EvictedSessions extended = store.get().plus(sessions, epoch);
        Set<Long> ids = sessions.stream().map(Session::id).collect(Collectors.toSet());
        var added = new EvictedSessions(
                extended.fenced().stream()
                        .filter(session -> ids.contains(session.id()))
                        .toList(),
                extended.fencedUpTo());
        try {
            var _ = store.merge(extended);
        } catch (IOException e) {
            throw new IOException(
                    "no lock was released, because the leader cannot store the eviction: " + Failures.message(e), e);
        }
        exchange();
        for (int attempt = 1; !isStored(added); attempt++) {
            if (attempt == STORE_ATTEMPTS) {
                throw new IOException("no lock was released, because too few nodes have stored the eviction");
            }
            exchange();
        }
    }

    /** Returns whether a quorum has the entries. With an external election, all reachable voters suffice. */
    private boolean isStored(EvictedSessions added) {
        Peers now = peers.get();
        int stored = 1;
        boolean isMissing = false;
        for (NodeId voter : now.voters()) {
            Copy copy = copies.get(voter);
            if (copy != null && copy.sessions().includes(added)) {
                stored++;
            } else if (now.reachable().containsKey(voter)) {
                isMissing = true;
            }
        }
        boolean hasAllPossible = !isMissing && !now.needsQuorum();
        return store.get().includes(added) && (stored >= now.quorum() || hasAllPossible);
    }

    /** Exchanges the list with each reachable node that may have another one, and then enforces it. */
    private void exchange() throws InterruptedException {
        Map<NodeId, Long> outdated = new HashMap<>(peers.get().reachable());
        outdated.entrySet().removeIf(peer -> new Copy(peer.getValue(), store.get()).equals(copies.get(peer.getKey())));
        var finished = new CountDownLatch(outdated.size());
        outdated.forEach((node, incarnation) -> Workers.startVirtual("exchange-evictions", () -> {
            exchangeWith(node, incarnation);
            finished.countDown();
        }));
        var _ = finished.await(EXCHANGE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        enforce(copies.keySet().containsAll(outdated.keySet()));
    }

    private void exchangeWith(NodeId node, long incarnation) {
        try {
            EvictedSessions reply = requester.call(node, Requests.MERGE_EVICTIONS, store.get());
            var _ = store.merge(reply);
            copies.put(node, new Copy(incarnation, reply));
        } catch (IOException e) {
            // Other checks report an agent that cannot be reached, and a disk that cannot be written.
            LOG.log(Level.DEBUG, "could not exchange the evicted sessions with {0}: {1}", node, e.getMessage());
        }
    }

    private synchronized void enforce(boolean isCollected) {
        boolean mayStart = isCollected || BootClock.nanos() - startedAt >= COLLECTION_TIMEOUT.toNanos();
        EvictedSessions latest = store.get();
        if (enforced.map(last -> !last.equals(latest)).orElse(mayStart)) {
            fence.accept(
                    latest.fenced().stream().mapToLong(Evicted::id).toArray(),
                    latest.fencedUpTo().orElse(0L));
            enforced = Optional.of(latest);
        }
    }

    @Override
    public List<Problem> problems() {
        return problems;
    }
}

package org.mfsha.agent.serving.connections;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.EvictionStore;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.requests.EvictedSessions;
import org.mfsha.agent.requests.Requester;
import org.mfsha.agent.requests.Requests;
import org.mfsha.agent.serving.tasks.LeaderTask;
import org.mfsha.agent.status.Problem;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.NodeId;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.wire.SessionList.Session;

/**
 * Keeps a mount whose session has been removed from getting a new one, in which its programs would write without their
 * locks. Thread-safe.
 *
 * <p>A mount asks for a new session only after mfsmaster has replied that its old one is unknown (mastercomm.c,
 * fs_reconnect and fs_receive_thread; 3.0.117 to 4.59.2). The interposer discards that reply for the
 * {@link EvictedSessions}. A new mount never names an old session, so it is not affected.
 *
 * <p>The leader stores the list on all reachable nodes, including witnesses, before it removes a session. A new leader
 * collects their copies, and its interposer discards the reply for every unknown session until then. Both sets of nodes
 * are quorums, so even a leader that has missed an eviction enforces it.
 */
public final class EvictionFence implements LeaderTask {
    private static final Logger LOG = System.getLogger(EvictionFence.class.getName());
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    /** A node that replies later gets the list again in the next round. */
    private static final Duration EXCHANGE_TIMEOUT = Duration.ofSeconds(2);

    /** Bounds the wait for a node that sends heartbeats but no list, as one with an earlier release does. */
    private static final Duration COLLECTION_TIMEOUT = Duration.ofSeconds(15);

    /** The list that an agent process has last confirmed. */
    private record Copy(long incarnation, EvictedSessions sessions) {}

    private final EvictionStore store;
    private final Supplier<Map<NodeId, Long>> reachable;
    private final Requester requester;
    private final Consumer<long[]> fence;
    private final ReturnedMounts returned;
    private final Map<NodeId, Copy> copies = new ConcurrentHashMap<>();
    private final long startedAt = BootClock.nanos();
    private volatile List<Problem> problems = List.of();

    @GuardedBy("this")
    private Optional<EvictedSessions> enforced = Optional.empty();

    /**
     * @param reachable supplies the other reachable nodes, with their incarnations
     * @param fence see {@link Interposer#fenceSessions}
     */
    EvictionFence(
            EvictionStore store,
            Supplier<Map<NodeId, Long>> reachable,
            Requester requester,
            Consumer<long[]> fence,
            ReturnedMounts returned) {
        this.store = store;
        this.reachable = reachable;
        this.requester = requester;
        this.fence = fence;
        this.returned = returned;
    }

    /** Creates the task for one leadership. */
    public static EvictionFence of(
            EvictionStore store, ClusterState cluster, Requester requester, Interposer interposer, HostNames names) {
        return new EvictionFence(
                store,
                () -> reachablePeers(cluster),
                requester,
                interposer::fenceSessions,
                new ReturnedMounts(interposer::refusals, names::of));
    }

    private static Map<NodeId, Long> reachablePeers(ClusterState cluster) {
        Map<NodeId, Long> incarnations = new HashMap<>();
        for (var peer : cluster.members().cluster().peers()) {
            var node = new NodeId(peer.name());
            cluster.peers()
                    .of(node)
                    .filter(PeerTable.LastSeen::isReachable)
                    .ifPresent(seen -> incarnations.put(node, seen.incarnation()));
        }
        return incarnations;
    }

    @Override
    public Duration begin() {
        return Duration.ZERO;
    }

    @Override
    public Optional<Duration> runRound() throws InterruptedException {
        exchange();
        Optional<Problem> problem = returned.update(store.get(), BootClock.nanos());
        if (problem.isPresent() && !problems.contains(problem.get())) {
            LOG.log(Level.WARNING, problem.get().message());
        }
        problems = problem.stream().toList();
        return Optional.of(INTERVAL);
    }

    /** Fences sessions that are about to be removed. That has no effect on a session while it exists. */
    void add(List<Session> sessions) throws InterruptedException {
        try {
            var _ = store.merge(store.get().plus(sessions));
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not store the evicted sessions on this node: {0}", e.getMessage());
        }
        exchange();
    }

    /** Exchanges the list with each reachable node that may have another one, and then enforces it. */
    private void exchange() throws InterruptedException {
        Map<NodeId, Long> outdated = new HashMap<>(reachable.get());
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
            fence.accept(latest.sessions().stream()
                    .mapToLong(EvictedSessions.Evicted::id)
                    .toArray());
            enforced = Optional.of(latest);
        }
    }

    @Override
    public List<Problem> problems() {
        return problems;
    }
}

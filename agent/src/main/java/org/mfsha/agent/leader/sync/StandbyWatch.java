package org.mfsha.agent.leader.sync;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.AckKey;
import org.mfsha.linux.net.Interposer;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.status.Role;
import org.mfsha.node.workers.Workers;

/**
 * Drives {@link SyncReplication}: checks the standbys periodically, passes its proposals to the core, and keeps a
 * subscription to the acknowledgements of each other candidate.
 */
public final class StandbyWatch implements LeaderTask {
    private static final Logger LOG = System.getLogger(StandbyWatch.class.getName());
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(50);
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

    /** Replaces both intervals while all clients wait for the first standby after a takeover. */
    private static final Duration STARTING_INTERVAL = Duration.ofMillis(10);

    /** No longer than the acknowledgement timeout, so that clients wait only that long for a failed host. */
    private static final long RESPONSIVE_MILLIS = SyncReplication.ACK_TIMEOUT.toMillis();

    /** A standby may have started a campaign of its own just before this node won. */
    private static final Set<Role> LOADED_ROLES = Set.of(Role.STANDBY, Role.PREPARING);

    private final SyncReplication sync;
    private final Interposer interposer;
    private final Members members;
    private final PeerTable peers;
    private final HealthTable health;
    private final Network network;
    private final EventQueue events;
    private final LongSupplier epoch;
    private final CountDownLatch closed;
    private final Set<NodeId> subscribed = ConcurrentHashMap.newKeySet();

    /**
     * @param epoch supplies the current epoch
     * @param closed released when this node stops serving
     */
    public StandbyWatch(
            SyncReplication sync,
            Interposer interposer,
            Members members,
            PeerTable peers,
            HealthTable health,
            Network network,
            EventQueue events,
            LongSupplier epoch,
            CountDownLatch closed) {
        this.sync = sync;
        this.interposer = interposer;
        this.members = members;
        this.peers = peers;
        this.health = health;
        this.network = network;
        this.events = events;
        this.epoch = epoch;
        this.closed = closed;
    }

    @Override
    public Duration begin() {
        return Duration.ZERO; // The first replies are held until the first round.
    }

    @Override
    public Optional<Duration> runRound() {
        interposer.allowEarlyOpens(health.allCandidatesPresumeOpens(members.cluster()));
        Set<NodeId> candidates = otherCandidates();
        Set<NodeId> responsive = select(candidates, seen -> seen.ageMillis() < RESPONSIVE_MILLIS);
        var known = new SynchronousStandbys.Peers(
                responsive,
                select(responsive, seen -> LOADED_ROLES.contains(seen.status().role())),
                select(candidates, seen -> seen.status().hot()));
        sync.check(candidates, known, BootClock.nanos())
                .ifPresent(request -> events.post(new Event.SyncStandbysChanged(epoch.getAsLong(), request)));
        for (NodeId standby : candidates) {
            if (sync.needsAcks() && subscribed.add(standby)) {
                Workers.startWhenPossible("acks-" + standby, () -> keepSubscribed(standby));
            }
        }
        return Optional.of(sync.isStarting() ? STARTING_INTERVAL : CHECK_INTERVAL);
    }

    private Set<NodeId> otherCandidates() {
        ClusterConfig nodes = members.cluster();
        return nodes.candidates().stream()
                .filter(node -> !node.equals(nodes.self()))
                .map(node -> new NodeId(node.name()))
                .collect(Collectors.toSet());
    }

    private Set<NodeId> select(Set<NodeId> nodes, Predicate<PeerTable.LastSeen> condition) {
        return nodes.stream()
                .filter(node -> peers.of(node).filter(condition).isPresent())
                .collect(Collectors.toSet());
    }

    private boolean needsAcks() {
        return closed.getCount() > 0 && sync.needsAcks();
    }

    private void keepSubscribed(NodeId standby) throws InterruptedException {
        try {
            while (needsAcks() && otherCandidates().contains(standby)) {
                if (!runSubscription(standby)) {
                    sync.onDisconnected(standby);
                    Duration delay = sync.isStarting() ? STARTING_INTERVAL : RETRY_INTERVAL;
                    boolean _ = closed.await(delay.toMillis(), TimeUnit.MILLISECONDS);
                }
            }
        } finally {
            sync.onDisconnected(standby);
            subscribed.remove(standby);
        }
    }

    /**
     * Subscribes to a standby and reads its keepalives until the reply stream, whose length is limited, ends or another
     * link becomes the best one. The caller then subscribes again immediately. Returns false if no keepalive arrived.
     */
    private boolean runSubscription(NodeId standby) {
        boolean receivedKeepalive = false;
        var key = AckKey.random();
        var self = new NodeId(members.cluster().self().name());
        try (var subscription = AckSubscription.open(network, self, standby, epoch.getAsLong(), key)) {
            sync.subscribe(standby, subscription.link().local(), subscription.standbyAddress(), key);
            while (needsAcks() && subscription.replies().awaitKeepAlive()) {
                receivedKeepalive = true;
                if (!subscription.link().equals(network.linkTo(standby))) {
                    break;
                }
            }
        } catch (IOException e) {
            LOG.log(Level.DEBUG, () -> standby + " is not acknowledging changelog entries: " + e.getMessage());
        }
        return receivedKeepalive;
    }
}

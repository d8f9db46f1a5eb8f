package org.mfsha.agent.serving;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.AckKey;
import org.mfsha.linux.net.ReplyQueue;
import org.mfsha.linux.net.RulesetWatch;

/**
 * The leader side of synchronous replication: releases a reply of mfsmaster only after every synchronous standby has
 * acknowledged all entries that precede the reply. {@link ReplyQueue} queues the replies; this class decides which
 * standbys they wait for. Thread-safe.
 */
final class SyncReplication implements AutoCloseable {
    private static final Logger LOG = System.getLogger(SyncReplication.class.getName());

    /**
     * The time that a standby has to acknowledge an entry. If a standby fails, clients wait this long, and then until a
     * quorum has recorded the smaller in-sync set.
     */
    private static final Duration ACK_TIMEOUT = Duration.ofMillis(700);

    /**
     * The longest wait for a change of the nftables ruleset. A change ends the wait at once, so this only determines
     * how soon the thread notices that this object was closed.
     */
    private static final Duration RULESET_WATCH_TIMEOUT = Duration.ofSeconds(3);

    private static final long CHECK_INTERVAL_MILLIS = 50;
    private static final long RETRY_MILLIS = 100;
    private static final long STATS_WINDOW_NANOS = Duration.ofSeconds(5).toNanos();

    private final VirtualIp virtualIp;
    private final Cluster cluster;
    private final LongSupplier epoch;
    private final LongSupplier leaseUntilNanos;
    private final BooleanSupplier changelogIncomplete;
    private final ReplyQueue replyQueue;
    private final SynchronousStandbys standbys;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Set<NodeId> subscribedStandbys = ConcurrentHashMap.newKeySet();

    /**
     * All standbys that have ever been subscribed to. The list index is the standby's slot number in the reply queue.
     */
    private final List<NodeId> slots = new ArrayList<>();

    private final ReplyGate gate;
    private Optional<Long> meanWaitMicros = Optional.empty();
    private Set<NodeId> loggedStandbys = Set.of();
    private long windowStartNanos = BootClock.nanos();

    /**
     * Starts queuing mfsmaster's replies.
     *
     * @param directory the directory of mfsmaster's changelog
     * @param nextVersion the version of the first entry that may be new in that changelog
     * @param firstUnackedVersion the version of the first entry that was not acknowledged to clients; empty if no
     *     replies have been blocked so far
     * @param epoch supplies the current epoch
     * @param leaseUntilNanos supplies the lease expiry on {@code CLOCK_BOOTTIME}
     * @param changelogIncomplete returns whether mfsmaster has produced entries that are missing from its changelog
     *     file
     * @throws IOException if the kernel does not support the reply queue
     */
    SyncReplication(
            SynchronousStandbys.Mode mode,
            Path directory,
            long nextVersion,
            OptionalLong firstUnackedVersion,
            VirtualIp virtualIp,
            Cluster cluster,
            LongSupplier epoch,
            LongSupplier leaseUntilNanos,
            BooleanSupplier changelogIncomplete)
            throws IOException {
        this.virtualIp = virtualIp;
        this.cluster = cluster;
        this.epoch = epoch;
        this.leaseUntilNanos = leaseUntilNanos;
        this.changelogIncomplete = changelogIncomplete;
        this.gate = new ReplyGate(mode);
        // No reply is released before the first decision below.
        this.replyQueue = virtualIp.queueReplies(directory.resolve("changelog.0.mfs"), nextVersion);
        try (ReplyQueue.Lock lock = replyQueue.lock()) {
            this.standbys = new SynchronousStandbys(
                    mode, ACK_TIMEOUT.toNanos(), firstUnackedVersion.orElse(lock.nextVersion()));
        }
        withQueueLocked(_ -> true);
        Workers.start("sync-replication", () -> repeat(this::checkStandbys));
        Workers.start("firewall-check", () -> repeat(this::restoreFirewallRules));
    }

    private void repeat(Runnable work) {
        try {
            while (!closed.await(CHECK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
                work.run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Runs an action with the reply queue locked, and then updates the queue's release conditions. Each decision thus
     * uses a consistent state and takes effect before any further reply is released.
     */
    private synchronized <T> T withQueueLocked(Function<ReplyQueue.Lock, T> action) {
        try (ReplyQueue.Lock lock = replyQueue.lock()) {
            long now = BootClock.nanos();
            for (int i = 0; i < slots.size(); i++) {
                if (lock.ackedVersion(i) > 0) {
                    standbys.onAck(slots.get(i), lock.ackedVersion(i), now);
                }
            }
            T result = action.apply(lock);
            var awaited = new BitSet();
            standbys.awaited().forEach(standby -> awaited.set(slots.indexOf(standby)));
            if (gate.isClosed()) {
                lock.setReleaseCondition(new BitSet(), 0, 0);
            } else {
                lock.setReleaseCondition(awaited, standbys.releaseLimit(), leaseUntilNanos.getAsLong());
            }
            return result;
        }
    }

    /** Applies a mode that the operator has changed. */
    synchronized void setMode(SynchronousStandbys.Mode newMode) {
        gate.setMode(newMode);
        withQueueLocked(lock -> {
            standbys.setMode(newMode, lock.nextVersion());
            return true;
        });
    }

    /**
     * Returns whether synchronous replication is off and no acknowledgements are required, so that this object can be
     * closed.
     */
    synchronized boolean isFinished() {
        return standbys.isDisabled();
    }

    /**
     * Returns when the oldest of mfsmaster's replies that wait for the synchronous standbys was queued, or empty if no
     * reply is waiting.
     */
    Optional<Long> heldSinceNanos() {
        return replyQueue.heldSinceNanos();
    }

    /** Returns the recent mean time that a reply waited in the queue, or empty if mfsmaster sent no replies. */
    synchronized Optional<Long> meanReplyWaitMicros() {
        return meanWaitMicros;
    }

    /** Returns a message for the operator if strict mode is blocking clients indefinitely. */
    Optional<String> problem() {
        return gate.problem(replyQueue
                .heldSinceNanos()
                .map(since -> Duration.ofNanos(BootClock.nanos() - since))
                .orElse(Duration.ZERO));
    }

    /** Returns the error that made synchronous replication fail, if any. */
    Optional<String> failure() {
        return gate.failure();
    }

    /** Called when the core reports that a quorum has recorded the in-sync set. */
    synchronized void onInSyncSetAgreed(Set<NodeId> awaited) {
        Set<NodeId> after = withQueueLocked(_ -> {
            standbys.onAgreed(awaited);
            return standbys.synchronous();
        });
        if (!after.equals(loggedStandbys)) {
            if (after.containsAll(loggedStandbys)) {
                LOG.log(Level.INFO, "synchronous replication is active; synchronous standbys: {0}", after);
            } else {
                LOG.log(
                        Level.WARNING,
                        after.isEmpty()
                                ? "synchronous replication is not active, so new changes have no second copy: {0}"
                                : "{0}; synchronous replication continues with {1}",
                        standbys.removalCause(),
                        after);
            }
            loggedStandbys = after;
        }
    }

    private void checkStandbys() {
        Set<NodeId> candidates = otherCandidates();
        withQueueLocked(lock -> checkStandbys(lock, candidates)).ifPresent(this::proposeInSyncSet);
        startSubscriptions(candidates);
    }

    private Set<NodeId> otherCandidates() {
        ClusterConfig nodes = cluster.members().cluster();
        return nodes.candidates().stream()
                .filter(node -> !node.equals(nodes.self()))
                .map(node -> new NodeId(node.name()))
                .collect(Collectors.toSet());
    }

    /** Proposes a new in-sync set to the core, which responds through {@link #onInSyncSetAgreed}. */
    private void proposeInSyncSet(SynchronousStandbys.Awaited awaited) {
        var event = new Event.SyncStandbysChanged(epoch.getAsLong(), awaited.standbys(), awaited.clientAckedBefore());
        cluster.events().post(event);
    }

    private Optional<SynchronousStandbys.Awaited> checkStandbys(ReplyQueue.Lock lock, Set<NodeId> candidates) {
        long now = BootClock.nanos();
        if (now - windowStartNanos >= STATS_WINDOW_NANOS) {
            windowStartNanos = now;
            meanWaitMicros = lock.meanWaitMicros();
        }
        Optional<String> reason = changelogIncomplete.getAsBoolean()
                ? Optional.of("mfsmaster could not write all entries to its changelog")
                : lock.problem();
        boolean strict = gate.isStrict();
        if (gate.onChecked(reason)) {
            LOG.log(
                    Level.ERROR,
                    "synchronous replication failed, so clients {0}: {1}",
                    strict ? "are blocked" : "no longer wait for standbys",
                    reason.orElseThrow());
            if (!strict) {
                standbys.setMode(SynchronousStandbys.Mode.OFF, lock.nextVersion());
            }
        }
        return standbys.update(lock.nextVersion(), now, candidates);
    }

    /** Reinstalls the firewall rules if the ruleset was flushed, which would let all replies bypass the queue. */
    private void restoreFirewallRules() {
        try (RulesetWatch watch = RulesetWatch.open()) {
            virtualIp.restoreRules();
            if (watch.awaitChange(RULESET_WATCH_TIMEOUT) && closed.getCount() > 0) {
                virtualIp.restoreRules();
            }
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not check or restore the firewall rules", e);
        }
    }

    /**
     * Starts a subscription thread for each candidate that has none. The thread runs as long as the node is a
     * candidate.
     */
    private void startSubscriptions(Set<NodeId> candidates) {
        for (NodeId standby : candidates) {
            if (subscribedStandbys.add(standby)) {
                Workers.start("acks-" + standby, () -> runSubscriptionLoop(standby));
            }
        }
    }

    private void runSubscriptionLoop(NodeId standby) {
        try {
            while (closed.getCount() > 0 && otherCandidates().contains(standby)) {
                if (!runSubscription(standby)) {
                    onStandbyDisconnected(standby);
                    boolean _ = closed.await(RETRY_MILLIS, TimeUnit.MILLISECONDS);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            onStandbyDisconnected(standby);
            subscribedStandbys.remove(standby);
        }
    }

    /**
     * Subscribes to a standby and reads its keepalives until the reply stream, whose length is limited, ends or another
     * link becomes the best one. The caller then subscribes again immediately. Returns false if no keepalive arrived.
     */
    private boolean runSubscription(NodeId standby) {
        boolean receivedKeepalive = false;
        var key = AckKey.random();
        var self = new NodeId(cluster.members().cluster().self().name());
        try (var subscription = AckSubscription.open(cluster.network(), self, standby, epoch.getAsLong(), key)) {
            registerStandby(standby, subscription, key);
            while (closed.getCount() > 0 && subscription.keepalives().read() >= 0) {
                receivedKeepalive = true;
                if (!subscription.link().equals(cluster.network().linkTo(standby))) {
                    break;
                }
            }
        } catch (IOException e) {
            LOG.log(Level.DEBUG, () -> standby + " is not acknowledging changelog entries: " + e.getMessage());
        }
        return receivedKeepalive;
    }

    private synchronized void registerStandby(NodeId standby, AckSubscription subscription, AckKey key)
            throws IOException {
        if (!slots.contains(standby)) {
            if (slots.size() == ReplyQueue.MAX_STANDBYS) {
                throw new IOException(
                        "synchronous replication supports at most " + ReplyQueue.MAX_STANDBYS + " standbys");
            }
            slots.add(standby);
        }
        try (ReplyQueue.Lock lock = replyQueue.lock()) {
            lock.listen(slots.indexOf(standby), subscription.link().local(), subscription.standbyAddress(), key);
        }
    }

    private synchronized void onStandbyDisconnected(NodeId standby) {
        int slot = slots.indexOf(standby);
        if (slot >= 0) {
            withQueueLocked(lock -> {
                lock.stopListening(slot);
                standbys.onDisconnected(standby);
                return true;
            });
        }
    }

    /** Removes the reply queue. The kernel drops the packets that are still queued. */
    @Override
    public void close() throws IOException {
        closed.countDown();
        replyQueue.stop();
        try {
            virtualIp.stopQueuingReplies(replyQueue);
        } finally { // If the rule remains, it drops all replies until VirtualIp.restoreRules removes it.
            replyQueue.close();
        }
    }
}

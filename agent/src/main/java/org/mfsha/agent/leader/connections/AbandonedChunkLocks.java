package org.mfsha.agent.leader.connections;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.StepDown;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.StepDownPolicy.Cause;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.node.config.ClusterConfig;

/**
 * Switches over if a mount that has ended holds a chunk lock, which the running mfsmaster would keep for two minutes.
 * Any thread may call {@link #mountsEnded}.
 *
 * <p>Unlocking the chunk here would not stop a writer whose host was evicted by mistake, because a running mfsmaster
 * does not raise the chunk's version for the next write. A new one does (chunks.c, needverincrease; 3.0.117 and
 * 4.59.2), and its recovery releases the lock.
 *
 * <p>Only the standbys track the locks and their owners. The leader asks them, and hands over to one that knows of such
 * a lock.
 */
public final class AbandonedChunkLocks implements LeaderTask {
    private static final Logger LOG = System.getLogger(AbandonedChunkLocks.class.getName());

    /** A standby does not announce that it has received the removal of a session, or that it has become hot. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** The thread of an idle task ends within this time after the leadership. */
    private static final Duration IDLE_WAIT = Duration.ofSeconds(1);

    /** A lock that expires within this time is not worth a switchover. */
    private static final Duration MIN_GAIN = Duration.ofSeconds(3);

    /** See {@link StepDown#reportImpaired}. */
    interface Switchover {
        Optional<String> request(NodeId successor, String description);
    }

    private final long firstVersion;
    private final Supplier<List<NodeId>> successors;
    private final Requester requester;
    private final Switchover switchover;
    private final LongSupplier clock;
    private final Semaphore removals = new Semaphore(0);

    private long locksExpireAt;
    private boolean hasLoggedRefusal;

    AbandonedChunkLocks(
            long firstVersion,
            Supplier<List<NodeId>> successors,
            Requester requester,
            Switchover switchover,
            LongSupplier clock) {
        this.firstVersion = firstVersion;
        this.successors = successors;
        this.requester = requester;
        this.switchover = switchover;
        this.clock = clock;
        this.locksExpireAt = clock.getAsLong();
    }

    /**
     * Creates the task for one leadership.
     *
     * @param firstVersion that of this mfsmaster's first entry. The recovery releases the locks of earlier ones
     */
    public static AbandonedChunkLocks of(
            long firstVersion, ClusterState cluster, Requester requester, StepDown stepDown) {
        return new AbandonedChunkLocks(
                firstVersion,
                () -> successorsIn(cluster),
                requester,
                (successor, description) -> stepDown.reportImpaired(
                        Cause.NEEDS_RECOVERY, Optional.of(successor), Duration.ZERO, description),
                BootClock::nanos);
    }

    private static List<NodeId> successorsIn(ClusterState cluster) {
        ClusterConfig nodes = cluster.members().cluster();
        return nodes.peers().stream()
                .map(peer -> new NodeId(peer.name()))
                .filter(peer -> cluster.peers()
                        .of(peer)
                        .filter(seen -> seen.isReachable() && seen.status().hot())
                        .isPresent())
                .filter(peer -> cluster.health()
                        .disadvantagesOf(peer.name(), nodes.self().name())
                        .isEmpty())
                .toList();
    }

    /** Replies to {@link Requests#ABANDONED_LOCKS} for this node's hot standby. */
    public static Requests.Count reply(Optional<Standby> hot, Requests.Version since) {
        long untilSeconds = Instant.now().plus(MIN_GAIN).getEpochSecond();
        return new Requests.Count(hot.map(standby -> standby.countAbandonedLocks(since.value(), untilSeconds))
                .orElse(0L));
    }

    /** Reports that the sessions of mounts which have ended were removed. Does not block. */
    void mountsEnded() {
        removals.release();
    }

    @Override
    public Duration begin() {
        return Duration.ZERO;
    }

    @Override
    public Optional<Duration> runRound() throws InterruptedException {
        boolean isIdle = clock.getAsLong() - locksExpireAt >= 0;
        if (removals.tryAcquire(isIdle ? IDLE_WAIT.toNanos() : 0, TimeUnit.NANOSECONDS)) {
            locksExpireAt = clock.getAsLong() + MooseConstants.CHUNK_LOCK_TIMEOUT.toNanos();
            hasLoggedRefusal = false;
        } else if (isIdle) {
            return Optional.of(Duration.ZERO);
        }
        for (NodeId successor : successors.get()) {
            if (knowsAbandonedLock(successor) && switchOverTo(successor)) {
                return Optional.of(IDLE_WAIT); // A further round follows if the switchover is aborted.
            }
        }
        return Optional.of(POLL_INTERVAL);
    }

    private boolean knowsAbandonedLock(NodeId standby) {
        try {
            var since = new Requests.Version(firstVersion);
            return requester.call(standby, Requests.ABANDONED_LOCKS, since).value() > 0;
        } catch (IOException e) {
            // Other checks report an agent that cannot be reached.
            LOG.log(Level.DEBUG, "could not ask {0} for abandoned chunk locks: {1}", standby, e.getMessage());
            return false;
        }
    }

    private boolean switchOverTo(NodeId successor) {
        String effect = "a mount that has ended holds a chunk lock, so its file can be blocked for two minutes";
        Optional<String> refusal = switchover.request(successor, effect);
        if (refusal.isPresent() && !hasLoggedRefusal) {
            LOG.log(Level.WARNING, "{0}; a switchover would end that, but {1}", effect, refusal.get());
            hasLoggedRefusal = true;
        }
        return refusal.isEmpty();
    }
}

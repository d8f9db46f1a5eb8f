package org.mfsha.agent.serving;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.workers.Failures;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;

/**
 * Applies the configured mode of synchronous replication while this node is serving: starts and stops
 * {@link SyncReplication}, retries a failed start, and in strict mode makes the firewall drop all replies that bypass
 * the reply queue. Thread-safe.
 */
final class SyncController {
    private static final Logger LOG = System.getLogger(SyncController.class.getName());

    /**
     * The delay before setting up synchronous replication is retried. The cause may be temporary, such as a full disk
     * or another program that occupies the packet queue.
     */
    private static final Duration SYNC_RETRY_INTERVAL = Duration.ofSeconds(30);

    private final LongSupplier pollNextVersion;
    private final Starter starter;
    private final VirtualIp virtualIp;
    private final RetryUntilDone retries;
    private final CountDownLatch closed;
    private final long createdAtNanos = BootClock.nanos();
    private volatile Optional<SyncReplication> syncReplication = Optional.empty();
    private volatile Optional<String> syncProblem = Optional.empty();
    private volatile SynchronousStandbys.Mode syncMode;

    /**
     * The version of the first entry that cannot have been acknowledged to clients, because the firewall has been
     * dropping all replies that bypass the reply queue. Guarded by {@code this}.
     */
    private OptionalLong repliesBlockedFrom;

    /** Calls the constructor of {@link SyncReplication}. */
    interface Starter {
        SyncReplication start(SynchronousStandbys.Mode mode, OptionalLong firstUnackedVersion) throws IOException;
    }

    /**
     * Starts nothing before the first call of {@link #setMode}.
     *
     * @param syncMode the mode during the takeover; if it is strict, the firewall has dropped all replies so far
     * @param firstVersion the version of the first entry that mfsmaster writes after the takeover
     * @param pollNextVersion brings the leader log up to date and returns its next version
     * @param closed is released when this node stops serving
     */
    SyncController(
            SynchronousStandbys.Mode syncMode,
            long firstVersion,
            LongSupplier pollNextVersion,
            Starter starter,
            VirtualIp virtualIp,
            RetryUntilDone retries,
            CountDownLatch closed) {
        this.syncMode = syncMode;
        this.repliesBlockedFrom =
                syncMode == SynchronousStandbys.Mode.STRICT ? OptionalLong.of(firstVersion) : OptionalLong.empty();
        this.pollNextVersion = pollNextVersion;
        this.starter = starter;
        this.virtualIp = virtualIp;
        this.retries = retries;
        this.closed = closed;
    }

    /** Applies a synchronous replication mode. The operator can change the mode while this node is serving. */
    synchronized void setMode(SynchronousStandbys.Mode mode) {
        syncMode = mode;
        syncProblem = Optional.empty();
        syncReplication.ifPresent(sync -> {
            sync.setMode(mode);
            stopSyncIfFinished(sync);
        });
        try {
            if (mode == SynchronousStandbys.Mode.STRICT) {
                blockReplies();
            } else {
                repliesBlockedFrom = OptionalLong.empty();
                retries.unblockClients(
                        "could not remove the firewall rule that drops replies to clients", this::unblockReplies);
            }
            if (syncReplication.isEmpty() && mode != SynchronousStandbys.Mode.OFF && closed.getCount() > 0) {
                syncReplication = Optional.of(starter.start(mode, repliesBlockedFrom));
            }
        } catch (IOException e) {
            LOG.log(
                    Level.ERROR,
                    "could not start synchronous replication and will retry; until then, "
                            + (mode == SynchronousStandbys.Mode.STRICT
                                    ? "clients are blocked because SYNCHRONOUS is strict"
                                    : "replies do not wait for a standby"),
                    e);
            scheduleSyncRetry(Failures.message(e));
        }
    }

    /** Makes the firewall drop all replies that bypass the reply queue, since they cannot wait for a standby. */
    private void blockReplies() throws IOException {
        virtualIp.dropUnqueuedReplies(true);
        if (repliesBlockedFrom.isEmpty()) {
            repliesBlockedFrom = OptionalLong.of(pollNextVersion.getAsLong());
        }
    }

    /** Stops dropping replies, unless the mode has been set back to strict in the meantime. */
    private synchronized void unblockReplies() throws IOException {
        if (syncMode != SynchronousStandbys.Mode.STRICT) {
            virtualIp.dropUnqueuedReplies(false);
        }
    }

    /** Returns whether mfsmaster's replies are currently being queued or dropped instead of delivered. */
    boolean isHoldingReplies() {
        return heldSinceNanos().isPresent();
    }

    /**
     * Returns when the oldest of mfsmaster's replies that wait for the synchronous standbys was queued, on
     * {@code CLOCK_BOOTTIME}, or empty if no reply is waiting. If strict mode drops all replies because synchronous
     * replication is not running, returns the time at which this object was created.
     */
    Optional<Long> heldSinceNanos() {
        return syncReplication
                .map(SyncReplication::heldSinceNanos)
                .orElse(syncMode == SynchronousStandbys.Mode.STRICT ? Optional.of(createdAtNanos) : Optional.empty());
    }

    /** Returns the recent mean time that a reply waited for synchronous standbys, or empty if it was not measured. */
    Optional<Long> meanReplyWaitMicros() {
        return syncReplication.flatMap(SyncReplication::meanReplyWaitMicros);
    }

    private void scheduleSyncRetry(String reason) {
        syncProblem = Optional.of((syncMode == SynchronousStandbys.Mode.STRICT
                        ? "clients are blocked because SYNCHRONOUS is strict and "
                                + "synchronous replication does not work on this host: "
                        : "synchronous replication is not active: ")
                + reason);
        retries.runAfter(SYNC_RETRY_INTERVAL, "synchronous replication is not active", () -> setMode(syncMode));
    }

    /** Called by the core when a quorum has recorded the in-sync set. */
    void onInSyncSetAgreed(Set<NodeId> standbys) {
        syncReplication.ifPresent(sync -> {
            sync.onInSyncSetAgreed(standbys);
            stopSyncIfFinished(sync);
        });
    }

    /**
     * Removes the reply queue in the background once synchronous replication has been turned off and the in-sync set is
     * empty.
     */
    private void stopSyncIfFinished(SyncReplication sync) {
        if (sync.isFinished()) {
            Workers.startVirtual("reply-queue-close", () -> {
                try {
                    stopSync(sync);
                } catch (IOException e) {
                    LOG.log(
                            Level.ERROR,
                            "could not remove the reply queue after synchronous replication was turned off",
                            e);
                }
            });
        }
    }

    private synchronized void stopSync(SyncReplication sync) throws IOException {
        boolean stillNeeded =
                !sync.isFinished() && closed.getCount() > 0; // It may have been turned on again in the meantime.
        if (!stillNeeded && syncReplication.equals(Optional.of(sync))) {
            syncReplication = Optional.empty();
            sync.failure().ifPresent(this::scheduleSyncRetry);
            sync.close();
        }
    }

    List<Problem> problems() {
        ProblemId failure =
                syncMode == SynchronousStandbys.Mode.STRICT ? ProblemId.CLIENTS_BLOCKED : ProblemId.SYNCHRONOUS_FAILED;
        return Stream.concat(
                        syncProblem.stream().map(failure::problem),
                        syncReplication.flatMap(SyncReplication::problem).stream()
                                .map(ProblemId.CLIENTS_BLOCKED::problem))
                .toList();
    }

    /**
     * Stops synchronous replication after {@code closed} has been released. Synchronized, so that it also stops an
     * instance that is being started concurrently.
     */
    synchronized void stop() throws IOException {
        if (syncReplication.isPresent()) {
            stopSync(syncReplication.get());
        }
    }
}

package org.mfsha.agent.cluster;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;

/** Publishes the core's latest view of the cluster to other threads. Thread-safe. */
public final class CurrentView {
    private final ProtectionCounter protection = new ProtectionCounter();
    private volatile Coordinator.View view;
    private volatile long setAtNanos = BootClock.nanos();
    private volatile Instant synchronousSince = Instant.now();
    private volatile OptionalLong leaderSinceNanos = OptionalLong.empty();

    public CurrentView(Coordinator.View initial) {
        this.view = initial;
    }

    /** Returns the latest view. Does not block. */
    public Coordinator.View get() {
        return view;
    }

    /** Returns whether an operator has paused automatic failover. */
    public boolean isPaused() {
        return view.pause().isPresent();
    }

    /** Returns the time since the last update. The core updates the view at least four times a second. */
    public long ageMillis() {
        return (BootClock.nanos() - setAtNanos) / 1_000_000;
    }

    /**
     * Returns the time since which this node has been the leader without interruption; empty if it is not the leader.
     */
    public OptionalLong leaderSinceNanos() {
        return leaderSinceNanos;
    }

    /**
     * Returns the wall-clock time of the last change of the synchronous standbys, or of this agent's start. For display
     * only.
     */
    public Instant synchronousSince() {
        return synchronousSince;
    }

    /**
     * Returns the nodes, including the leader, that have every entry that the current leader has acknowledged to
     * clients. Empty if the leader has no synchronous standby.
     */
    public List<NodeId> synchronousNodes() {
        return synchronousNodes(view);
    }

    private static List<NodeId> synchronousNodes(Coordinator.View state) {
        InSyncSet inSync = state.inSync();
        return inSync.hasSynchronousStandby() && inSync.epoch() == state.leaderEpoch() ? inSync.nodes() : List.of();
    }

    /** Publishes a new view. Called after the core has handled an event. */
    public synchronized void set(Coordinator.View latest) {
        if (!synchronousNodes(latest).equals(synchronousNodes(view))) {
            synchronousSince = Instant.now();
        }
        view = latest;
        setAtNanos = BootClock.nanos();
        if (latest.leading().isEmpty()) {
            leaderSinceNanos = OptionalLong.empty();
        } else if (leaderSinceNanos.isEmpty()) {
            leaderSinceNanos = OptionalLong.of(setAtNanos);
        }
        notifyAll();
    }

    /**
     * Waits until the view satisfies a condition.
     *
     * @return false on timeout
     */
    public synchronized boolean await(Predicate<Coordinator.View> condition, Duration timeout)
            throws InterruptedException {
        long deadline = BootClock.nanos() + timeout.toNanos();
        while (!condition.test(view)) {
            long leftMillis = (deadline - BootClock.nanos()) / 1_000_000;
            if (leftMillis <= 0) {
                return false;
            }
            wait(leftMillis);
        }
        return true;
    }

    public ProtectionCounter protection() {
        return protection;
    }

    /**
     * Records in the {@link #protection} counter whether a synchronous standby currently stores the changes that this
     * leader acknowledges. Only {@code SYNCHRONOUS = on} is counted: {@code strict} acknowledges nothing without a
     * standby, and {@code off} does not promise that a standby has the changes.
     */
    public void countProtection(SynchronousStandbys.Mode mode) {
        Coordinator.View latest = view;
        protection.observe(
                mode != SynchronousStandbys.Mode.ON
                                || !CoreClient.isServing(latest)
                                || latest.pause().isPresent()
                                || !hasIssuedInSyncSet(latest)
                        ? ProtectionCounter.State.NOT_APPLICABLE
                        : latest.inSync().hasSynchronousStandby()
                                ? ProtectionCounter.State.PROTECTED
                                : ProtectionCounter.State.UNPROTECTED,
                BootClock.nanos());
    }

    /**
     * Returns whether the current leader has issued an in-sync set. It holds its replies until then. The result stays
     * true while the leader moves to a higher epoch.
     */
    private static boolean hasIssuedInSyncSet(Coordinator.View state) {
        return state.inSync().epoch()
                >= state.voterState()
                        .accepted()
                        .latestLogStart()
                        .map(EpochRecord::epoch)
                        .orElse(0L);
    }
}

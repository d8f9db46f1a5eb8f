package org.mfsha.agent.role;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.leader.ActiveMaster;
import org.mfsha.agent.leader.connections.MasterSessions;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.standby.StandbyController;
import org.mfsha.agent.standby.state.DiskData;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.agent.takeover.MasterLease;
import org.mfsha.agent.takeover.ReservationTransfer;
import org.mfsha.agent.vip.Announcements;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.SyncStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.node.storage.FinalDrain;
import org.mfsha.node.workers.Failures;

/**
 * Executes the core's actions for a leader, from the end of the {@code Takeover} until the node stops serving.
 * Thread-safe.
 *
 * <p>The core thread calls the method for each action, and none of them blocks. Commands for the guard are sent on the
 * calling thread, so that a busy {@link ReplicaThread} cannot delay them. The remaining work is queued on that thread,
 * and its result is posted to the core as the event that the {@link Action} specifies. All times are in nanoseconds on
 * {@code CLOCK_BOOTTIME}.
 */
public final class LeaderController {
    private static final Logger LOG = System.getLogger(LeaderController.class.getName());

    /**
     * The longest time for which mfsmaster may save its metadata in {@link #saveAndStop}. Saving 100 million inodes
     * takes several minutes.
     */
    public static final Duration SAVE_TIMEOUT = Duration.ofMinutes(15);

    /** Longer than a drain and the reading of the reservations, which have their own limits. */
    private static final Duration FINAL_DRAIN_TIMEOUT = Duration.ofSeconds(5);

    private final ReplicaLifecycle lifecycle;
    private final ReplicaThread thread;
    private final StandbyController standbyController;
    private final Announcements announcements;
    private final EventQueue events;
    private final ReservationTransfer reservations;
    private final MasterLease lease;
    private volatile Optional<FinalDrain> lastDrain = Optional.empty();

    LeaderController(
            ReplicaLifecycle lifecycle,
            ReplicaThread thread,
            StandbyController standbyController,
            Announcements announcements,
            ReservationTransfer reservations,
            EventQueue events) {
        this.lifecycle = lifecycle;
        this.thread = thread;
        this.standbyController = standbyController;
        this.announcements = announcements;
        this.events = events;
        this.reservations = reservations;
        this.lease = new MasterLease(announcements, events);
    }

    /** Returns the executor of the actions that concern only the lease or the process. */
    public MasterLease lease() {
        return lease;
    }

    /** Returns the sessions of this node's mfsmaster; empty unless it is serving. */
    public Optional<MasterSessions> sessions() {
        return lifecycle.state().ifServing().map(ActiveMaster::sessions);
    }

    /** Returns the component that passes the append reservations to this node's successor. */
    public ReservationTransfer reservations() {
        return reservations;
    }

    /** Immediately suspends mfsmaster and removes the virtual IP. */
    public void suspend() {
        announcements.stopAnnouncing();
        Optional<CompletableFuture<Void>> suspended = lease.armedProcess().map(GuardedMaster::suspend);
        thread.run("record that mfsmaster is suspended", () -> {
            suspended.ifPresent(CompletableFuture::join);
            lifecycle.state().ifServing().ifPresent(ActiveMaster::onSuspended);
        });
    }

    /** Immediately resumes a suspended mfsmaster, with a renewed lease, unless that comes too late. */
    public void resume(long untilNanos) {
        lease.updateLease(old -> Math.max(old, untilNanos));
        Optional<GuardedMaster> master = lease.armedProcess();
        if (master.isEmpty()) {
            return;
        }
        master.get().resume(untilNanos);
        thread.run("resume serving after a suspension", () -> {
            lifecycle.state().ifServing().ifPresent(activeMaster -> {
                activeMaster.onResumed();
                announcements.announce(); // Other hosts may have learned a different route during the suspension.
            });
        });
    }

    /** Continues the leadership in the last epoch of the given lineage. */
    public void bumpEpoch(Lineage lineage) {
        thread.run("enter epoch " + lineage.epoch(), () -> {
            Optional<ActiveMaster> activeMaster = lifecycle.state().ifServing();
            if (activeMaster.isPresent()) {
                activeMaster.get().enterEpoch(lineage);
            }
            events.selfChanged();
        });
    }

    /** Applies the in-sync set that a quorum has recorded, on the calling thread. */
    public void awaitAcks(SyncStandbys request) {
        lifecycle.state().ifServing().ifPresent(activeMaster -> activeMaster.onInSyncSetAgreed(request));
    }

    /** Blocks the clients and determines the final log position. A final drain also reads the reservations. */
    public void drain(long epoch, Optional<NodeId> replayedBy, boolean isFinal) {
        long requestedNanos = BootClock.nanos();
        thread.run("drain the clients", () -> {
            try {
                var master =
                        lifecycle.state().ifServing().orElseThrow(() -> new IOException("this node is not serving"));
                Position end = master.drain(requestedNanos, replayedBy);
                if (isFinal) {
                    completeDrain(master, end);
                }
                events.selfChanged();
                events.post(new Event.Drained(epoch, end));
            } catch (IOException e) {
                events.post(new Event.DrainFailed(epoch, Failures.message(e)));
            }
        });
    }

    private void completeDrain(ActiveMaster master, Position end) {
        reservations.offer(master);
        lastDrain = Optional.of(FinalDrain.of(end, reservations.offered(end.epoch())));
    }

    /**
     * Performs the final drain, and kills mfsmaster. Blocks for a few seconds at most. The core is not informed, so
     * the caller must shut the agent down afterwards.
     *
     * @throws IOException if the drain has failed; mfsmaster is killed nevertheless
     */
    public void drainAndStop() throws IOException, InterruptedException {
        long requestedNanos = BootClock.nanos();
        try {
            thread.call(FINAL_DRAIN_TIMEOUT, () -> {
                var master =
                        lifecycle.state().ifServing().orElseThrow(() -> new IOException("this node is not serving"));
                completeDrain(master, master.drain(requestedNanos, Optional.empty()));
                lease.killNow(); // On this thread, so that no queued action can unblock the clients first.
                return master;
            });
        } finally {
            lease.killNow();
        }
    }

    /** Returns this agent's latest final drain, whether for a switchover or by {@link #drainAndStop}. */
    public Optional<FinalDrain> lastDrain() {
        return lastDrain;
    }

    /** Unblocks the clients after a switchover was cancelled. */
    public void undrain() {
        thread.run("unblock the clients", () -> lifecycle.state().ifServing().ifPresent(ActiveMaster::undrain));
    }

    /** Recovers the last changelog entries of an mfsmaster that has stopped. */
    public void salvage(long epoch) {
        thread.run("salvage the last changelog entries", () -> {
            Optional<ActiveMaster> activeMaster = lifecycle.state().ifServing();
            try {
                if (activeMaster.isPresent()) {
                    activeMaster.get().salvage();
                }
            } catch (IOException e) {
                LOG.log(Level.ERROR, "could not salvage all of the last changelog entries of the failed mfsmaster", e);
            }
            events.selfChanged();
            events.post(new Event.Salvaged(epoch, lifecycle.finalPosition()));
        });
    }

    /** Kills mfsmaster immediately. Its files remain on disk and are used to build a new standby. */
    public void stopServing(String reason) {
        LOG.log(Level.WARNING, "this node stops serving as the leader: {0}", reason);
        lease.killNow();
        thread.run("stop serving", () -> {
            Optional<ActiveMaster> activeMaster = lifecycle.state().ifServing();
            if (activeMaster.isPresent()) {
                lifecycle.unload(DiskData.of(activeMaster.get()));
                lifecycle.explain(
                        lifecycle.isRollingBack() ? "rolling the metadata back" : "stopped serving: " + reason);
                lease.forgetProcess();
                activeMaster.get().close();
                standbyController.reconcile();
            }
        });
    }

    /**
     * Lets a serving mfsmaster save its metadata and exit, so that a plain mfsmaster can load it without a replay.
     * Unlike the other methods, this one blocks, for up to {@link #SAVE_TIMEOUT}. The core must keep renewing the lease
     * meanwhile. The core is not informed of mfsmaster's exit, so the caller must shut the agent down afterwards.
     */
    public void saveAndStop() {
        Optional<ActiveMaster> serving = lifecycle.state().ifServing();
        if (serving.isEmpty()) {
            return;
        }
        LOG.log(Level.INFO, "this node is leaving the cluster: mfsmaster saves its metadata for a plain mfsmaster");
        lease.expectExit();
        long epoch = serving.get().takeoverEpoch();
        long deadline = BootClock.nanos() + SAVE_TIMEOUT.toNanos();
        try {
            serving.get().saveAndExit(() -> BootClock.nanos() < Math.min(deadline, lease.leaseUntilNanos(epoch)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

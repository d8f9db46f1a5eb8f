package org.mfsha.agent.replication;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.serving.ActiveMaster;
import org.mfsha.agent.storage.QuarantineMarker;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.MetadataException;

/**
 * Executes the core's actions for the leader role, from the takeover until the node stops serving. All methods return
 * immediately: commands for the guard are sent directly, and the remaining work runs on the {@link ReplicaThread}.
 */
final class LeaderController {
    private static final Logger LOG = System.getLogger(LeaderController.class.getName());
    /**
     * Excludes the start timeout of mfsmaster, which is added to it. Only an unresponsive disk makes a takeover take
     * longer.
     */
    private static final Duration TAKEOVER_TIMEOUT = Duration.ofSeconds(30);

    private final Supplier<Config> config;
    private final SharedState shared;
    private final ReplicaThread thread;
    private final StandbyController standbyController;
    private final LeaderServices leaderServices;
    private final UnmanagedMaster unmanagedMaster;
    private final EpochRollback rollback;
    private final TakeoverBackoff backoff;
    private final EventQueue events;

    LeaderController(
            Supplier<Config> config,
            SharedState shared,
            ReplicaThread thread,
            StandbyController standbyController,
            LeaderServices leaderServices,
            UnmanagedMaster unmanagedMaster,
            EpochRollback rollback,
            TakeoverBackoff backoff,
            EventQueue events) {
        this.config = config;
        this.shared = shared;
        this.thread = thread;
        this.standbyController = standbyController;
        this.leaderServices = leaderServices;
        this.unmanagedMaster = unmanagedMaster;
        this.rollback = rollback;
        this.backoff = backoff;
        this.events = events;
    }

    /** Starts the takeover that makes this node's standby the serving master. */
    void startServing(TakeoverRequest start) {
        long epoch = start.lineage().epoch();
        standbyController.abandonFetch();
        LOG.log(Level.INFO, "elected leader for epoch {0}; starting the takeover", String.valueOf(epoch));
        leaderServices.onElected(epoch, start.leaseUntilNanos());
        Task.Work serve = () -> {
            Optional<String> failure = tryToServe(start);
            // The core waits for one of these two events, so one must always be posted.
            events.post(
                    failure.isPresent()
                            ? new Event.MasterFailed(epoch, failure.get())
                            : new Event.MasterListening(epoch));
        };
        Duration timeout = TAKEOVER_TIMEOUT.plusMillis(config.get().master().startTimeoutMillis());
        thread.runWithin(timeout, "serve in epoch " + epoch, serve);
        thread.run("update the replica after the takeover", standbyController::reconcile);
    }

    /** Runs the takeover. Returns the reason for its failure, or empty if mfsmaster is listening. */
    private Optional<String> tryToServe(TakeoverRequest start) throws InterruptedException {
        if (!leaderServices.shouldServe(start.lineage().epoch())) {
            return Optional.of("the leadership ended before the takeover could start"); // The replica remains usable.
        }
        Optional<String> outdated =
                leaderServices.outdatedConfigReason(); // The votes may have revealed a newer configuration.
        if (outdated.isPresent()) {
            return outdated;
        }
        standbyController.leaveStandbyRole();
        Optional<Standby> standby = shared.state.ifHot();
        boolean adopting = standby.flatMap(unmanagedMaster::sourceOf).isPresent();
        Optional<String> adoptionFailure = adopting ? adoptUnmanagedMaster(standby.get(), start) : Optional.empty();
        if (adoptionFailure.isPresent()) {
            return adoptionFailure;
        }
        standbyController.stopReplicating();
        if (standby.isEmpty()) {
            return Optional.of("this node no longer has a hot standby");
        }
        try {
            shared.state = new ReplicaState.Serving(leaderServices.serve(standby.get(), start, adopting));
            unmanagedMaster.disableAdoption();
            backoff.recordSuccess();
            return Optional.empty();
        } catch (IOException | RuntimeException e) {
            rethrowIfPossiblyServed(e, standby.get().wasGateOpened());
            LOG.log(Level.ERROR, "takeover failed", e);
            rollBackEpoch(standby.get(), start.lineage(), String.valueOf(e.getMessage()));
            Duration delay = backoff.recordFailure(String.valueOf(e.getMessage()));
            thread.runAfter(delay, events::selfChanged);
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Rethrows the failure unless the epoch can safely be rolled back. An {@link IOException} guarantees that no client
     * was served. After any other failure with the gate open, the epoch must be kept: the agent exits, and finds the
     * data at its next start.
     */
    static void rethrowIfPossiblyServed(Exception failure, boolean gateOpened) {
        if (gateOpened && failure instanceof RuntimeException unexpected) {
            throw unexpected;
        }
    }

    /**
     * Adopts the unmanaged mfsmaster. Returns the reason for a failure, or empty if that mfsmaster is no longer
     * running.
     */
    private Optional<String> adoptUnmanagedMaster(Standby standby, TakeoverRequest start) throws InterruptedException {
        try {
            leaderServices.adopt(unmanagedMaster, standby, standbyController.session(), start);
            return Optional.empty();
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.ERROR, "could not adopt the unmanaged mfsmaster", e);
            unmanagedMaster.adoptionFailed(String.valueOf(e.getMessage()));
            if (e instanceof MetadataException) {
                thread.run(
                        "replace a standby that is missing changelog entries",
                        () -> standbyController.onStandbyFailed(standby, e.getMessage()));
            }
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Removes the new epoch and the takeover entries from the replica after a takeover that served no client. The data
     * that preceded them is used to build a new replica.
     */
    private void rollBackEpoch(Standby standby, Lineage lineage, String reason) {
        standbyController.recordRejectedEntry(standby);
        Lineage previousLineage = lineage.beforeLatestLog();
        long end = lineage.firstVersionOf(lineage.epoch());
        shared.notReadyReason = "rebuilding the replica after a failed takeover: " + reason;
        shared.state = new ReplicaState.OnDisk(DiskData.of(standby).truncatedAt(end, previousLineage));
        try {
            standby.close();
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.ERROR, "could not close the standby after the failed takeover", e);
        }
        var marker = new QuarantineMarker(end, "the takeover for epoch " + lineage.epoch() + " failed: " + reason);
        rollback.add(standby.replica().directory(), marker, previousLineage);
    }

    void suspend() {
        CompletableFuture<Void> suspended = leaderServices.suspend();
        thread.run("record that mfsmaster is suspended", () -> {
            suspended.join();
            shared.state.ifServing().ifPresent(ActiveMaster::onSuspended);
        });
    }

    void resume(long leaseUntilNanos) {
        leaderServices.resume(leaseUntilNanos);
        thread.run(
                "resume serving after a suspension",
                () -> shared.state.ifServing().ifPresent(activeMaster -> {
                    activeMaster.onResumed();
                    leaderServices.announceAgain();
                }));
    }

    void bumpEpoch(Lineage lineage) {
        thread.run("enter epoch " + lineage.epoch(), () -> {
            if (shared.state.ifServing().isPresent()) {
                shared.state.ifServing().get().enterEpoch(lineage);
            }
            events.selfChanged();
        });
    }

    void drain(long epoch) {
        long requestedNanos = BootClock.nanos();
        thread.run("drain the clients", () -> {
            try {
                Position end = shared.state
                        .ifServing()
                        .orElseThrow(() -> new IOException("this node is not serving"))
                        .drain(requestedNanos);
                events.selfChanged();
                events.post(new Event.Drained(epoch, end));
            } catch (IOException e) {
                events.post(new Event.DrainFailed(epoch, String.valueOf(e.getMessage())));
            }
        });
    }

    void undrain() {
        thread.run("unblock the clients", () -> {
            if (shared.state.ifServing().isPresent()) {
                shared.state.ifServing().get().undrain();
            }
        });
    }

    void salvage(long epoch) {
        thread.run("salvage the last changelog entries", () -> {
            Optional<ActiveMaster> activeMaster = shared.state.ifServing();
            try {
                if (activeMaster.isPresent()) {
                    activeMaster.get().salvage();
                }
            } catch (IOException e) {
                LOG.log(Level.ERROR, "could not salvage all of the last changelog entries of the failed mfsmaster", e);
            }
            events.selfChanged();
            events.post(new Event.Salvaged(epoch, shared.state.position()));
        });
    }

    /** Kills mfsmaster immediately. Its files remain on disk and can be used to build a new standby. */
    void stopServing(String reason) {
        leaderServices.killNow();
        thread.run("stop serving", () -> {
            if (shared.state.ifServing().isPresent()) {
                ActiveMaster activeMaster = shared.state.ifServing().get();
                shared.state = new ReplicaState.OnDisk(DiskData.of(activeMaster));
                shared.notReadyReason = "stopped serving: " + reason;
                leaderServices.onStoppedServing();
                activeMaster.close();
                standbyController.reconcile();
            }
        });
    }
}

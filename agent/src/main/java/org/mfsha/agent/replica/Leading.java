package org.mfsha.agent.replica;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.standby.Standby;
import org.mfsha.agent.store.EvidenceNote;
import org.mfsha.agent.takeover.Serving;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.MetadataException;

/**
 * Carries out what the core wants of a leader: from the takeover to the end of its service. Its methods return at once; what the
 * dead-man's switch is told goes straight through, the rest happens on the {@link ReplicaThread}.
 */
final class Leading {
    private static final Logger LOG = System.getLogger(Leading.class.getName());
    /** Without what mfsmaster needs to start. Only a disk that does not answer takes longer. */
    private static final Duration TAKEOVER_LIMIT = Duration.ofSeconds(30);

    private final Supplier<Config> config;
    private final SharedState shared;
    private final ReplicaThread thread;
    private final Replication replication;
    private final LeaderDuties duties;
    private final ExistingMaster existingMaster;
    private final EpochRollback rollback;
    private final TakeoverBackoff backoff;
    private final EventQueue events;

    Leading(
            Supplier<Config> config,
            SharedState shared,
            ReplicaThread thread,
            Replication replication,
            LeaderDuties duties,
            ExistingMaster existingMaster,
            EpochRollback rollback,
            TakeoverBackoff backoff,
            EventQueue events) {
        this.config = config;
        this.shared = shared;
        this.thread = thread;
        this.replication = replication;
        this.duties = duties;
        this.existingMaster = existingMaster;
        this.rollback = rollback;
        this.backoff = backoff;
        this.events = events;
    }

    /** Become the serving master. */
    void startServing(TakeoverStart start) {
        long epoch = start.lineage().epoch();
        replication.abandonFetch();
        LOG.log(Level.INFO, "elected for epoch {0}: taking over", String.valueOf(epoch));
        duties.elected(epoch, start.leaseUntilNanos());
        Task.Work serve = () -> {
            Optional<String> failure = tryToServe(start);
            // The core waits for one of the two, whatever happened.
            events.post(
                    failure.isPresent()
                            ? new Event.MasterFailed(epoch, failure.get())
                            : new Event.MasterListening(epoch));
            replication.reconsider();
        };
        Duration limit = TAKEOVER_LIMIT.plusMillis(config.get().master().startDeadlineMillis());
        thread.runWithin(limit, "serve in epoch " + epoch, serve);
    }

    /** Why it failed; empty when mfsmaster listens. */
    private Optional<String> tryToServe(TakeoverStart start) throws InterruptedException {
        if (!duties.isToServe(start.lineage().epoch())) {
            return Optional.of("this node did not get round to it in time"); // Its image is still good.
        }
        Optional<String> outdated = duties.whyConfigIsOutdated(); // It may have learned that from the votes.
        if (outdated.isPresent()) {
            return outdated;
        }
        replication.abandon();
        Optional<Standby> standby = shared.state.ifHot();
        boolean adopting = standby.flatMap(existingMaster::sourceOf).isPresent();
        Optional<String> refusal = adopting ? relieveExistingMaster(standby.get(), start) : Optional.empty();
        if (refusal.isPresent()) {
            return refusal;
        }
        replication.stopReplicating();
        if (standby.isEmpty()) {
            return Optional.of("this node is not hot any more");
        }
        try {
            shared.state = new ReplicaState.Led(duties.serve(standby.get(), start, adopting));
            existingMaster.dismiss();
            backoff.passed();
            return Optional.empty();
        } catch (IOException | RuntimeException e) {
            rethrowIfPossiblyServed(e, standby.get().wasGateOpened());
            LOG.log(Level.ERROR, "takeover failed", e);
            takeBackEpoch(standby.get(), start.lineage(), String.valueOf(e.getMessage()));
            Duration pause = backoff.failed(String.valueOf(e.getMessage()));
            thread.runAfter(pause, events::selfChanged);
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns only if the epoch may be rolled back. An {@link IOException} guarantees that nothing was served. After any other
     * failure behind the open gate, the epoch must stay: the agent exits, and finds the data at its next start.
     */
    static void rethrowIfPossiblyServed(Exception failure, boolean gateOpened) {
        if (gateOpened && failure instanceof RuntimeException unexpected) {
            throw unexpected;
        }
    }

    /** Why the mfsmaster that served here before serves on; empty when nothing of it runs any more. */
    private Optional<String> relieveExistingMaster(Standby standby, TakeoverStart start) throws InterruptedException {
        try {
            duties.relieve(existingMaster, standby, replication.session(), start);
            return Optional.empty();
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.ERROR, "the mfsmaster that served here before is not relieved", e);
            existingMaster.refused(String.valueOf(e.getMessage()));
            if (e instanceof MetadataException) {
                thread.run(
                        "replace a standby that lacks changes",
                        () -> replication.standbyEnded(standby, e.getMessage()));
            }
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Nothing was served in the new epoch: its number must not stay on this data, nor the takeover lines. What was there
     * before them becomes an image again.
     */
    private void takeBackEpoch(Standby standby, Lineage lineage, String why) {
        replication.noteRejectedEntry(standby);
        Lineage before = lineage.beforeLatestLog();
        long end = lineage.firstVersionOf(lineage.epoch());
        shared.whyNotHot = "making a new image: it could not serve: " + why;
        shared.state = new ReplicaState.OnDisk(DiskData.of(standby).cutAt(end, before));
        try {
            standby.close();
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.ERROR, "the standby of the failed takeover cannot be closed", e);
        }
        var note = new EvidenceNote(end, "it could not serve in epoch " + lineage.epoch() + ": " + why);
        rollback.add(standby.image().directory(), note, before);
    }

    void suspend() {
        CompletableFuture<Void> suspended = duties.suspend();
        thread.run("note the suspension", () -> {
            suspended.join();
            shared.state.ifServing().ifPresent(Serving::suspended);
        });
    }

    void resume(long leaseUntilNanos) {
        duties.resume(leaseUntilNanos);
        thread.run(
                "go on after a suspension",
                () -> shared.state.ifServing().ifPresent(serving -> {
                    serving.resumed();
                    duties.announceAgain();
                }));
    }

    void renumber(Lineage lineage) {
        thread.run("enter epoch " + lineage.epoch(), () -> {
            if (shared.state.ifServing().isPresent()) {
                shared.state.ifServing().get().enter(lineage);
            }
            events.selfChanged();
        });
    }

    void drain(long epoch) {
        long asked = BootClock.nanos();
        thread.run("drain", () -> {
            try {
                Position end = shared.state
                        .ifServing()
                        .orElseThrow(() -> new IOException("this node does not serve"))
                        .drain(asked);
                events.selfChanged();
                events.post(new Event.Drained(epoch, end));
            } catch (IOException e) {
                events.post(new Event.DrainFailed(epoch, String.valueOf(e.getMessage())));
            }
        });
    }

    void undrain() {
        thread.run("let clients in again", () -> {
            if (shared.state.ifServing().isPresent()) {
                shared.state.ifServing().get().undrain();
            }
        });
    }

    void salvage(long epoch) {
        thread.run("salvage", () -> {
            Optional<Serving> serving = shared.state.ifServing();
            try {
                if (serving.isPresent()) {
                    serving.get().salvage();
                }
            } catch (IOException e) {
                LOG.log(Level.ERROR, "the dead master's last changes could not all be saved", e);
            }
            events.selfChanged();
            events.post(new Event.Salvaged(epoch, shared.state.position()));
        });
    }

    /** The process dies at once; the files become material for a standby. */
    void stopServing(String why) {
        duties.killNow();
        thread.run("stop serving", () -> {
            if (shared.state.ifServing().isPresent()) {
                Serving serving = shared.state.ifServing().get();
                shared.state = new ReplicaState.OnDisk(DiskData.of(serving));
                shared.whyNotHot = "stopped serving: " + why;
                duties.stopped();
                serving.close();
                replication.reconsider();
            }
        });
    }
}

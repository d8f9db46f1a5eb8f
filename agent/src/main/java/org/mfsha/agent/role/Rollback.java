package org.mfsha.agent.role;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.leader.ActiveMaster;
import org.mfsha.agent.standby.loading.StandbySwap;
import org.mfsha.agent.standby.state.DiskData;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.agent.standby.state.ReplicaState;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.core.history.RollbackVersion;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Restorer;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.config.Config;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.progress.Progress;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Executes {@code mfsha rollback} on the leader, in the background, as {@link RollbackRules} decides. Thread-safe.
 *
 * <p>The leader stops its mfsmaster and resigns with a {@link RollbackVersion}, so that no other node is eligible. It
 * then restores the metadata, stores it as a new replica with that version, and wins an ordinary election. The lineage
 * file of that replica is the only persistent step: after a crash, the cluster continues either with the old or with
 * the restored metadata. The replaced replicas are archived like any others.
 */
public final class Rollback {
    private static final Logger LOG = System.getLogger(Rollback.class.getName());
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration LOAD_TIMEOUT = Duration.ofHours(6);

    private final ReplicaLifecycle lifecycle;
    private final ReplicaThread thread;
    private final ReplicaDirStore store;
    private final Members members;
    private final CurrentView view;
    private final TakeoverHistory history;
    private final EventQueue events;
    private final KnownConnections connections;

    @GuardedBy("this")
    private boolean running;

    @GuardedBy("this")
    private boolean succeeded;

    @GuardedBy("this")
    private String message = "the agent has restarted: `mfsha history` shows whether the rollback took place";

    Rollback(
            ReplicaLifecycle lifecycle,
            ReplicaThread thread,
            ReplicaDirStore store,
            Members members,
            CurrentView view,
            TakeoverHistory history,
            EventQueue events,
            KnownConnections connections) {
        this.lifecycle = lifecycle;
        this.thread = thread;
        this.store = store;
        this.members = members;
        this.view = view;
        this.history = history;
        this.events = events;
        this.connections = connections;
    }

    /** Returns the state of the current or latest rollback. While it runs, waits up to a second for a change. */
    @SuppressWarnings("WaitNotInLoop") // The caller polls, because a rollback can take longer than a request may.
    public synchronized Api.RollbackState state() throws OperationException, InterruptedException {
        if (running) {
            wait(TimeUnit.SECONDS.toMillis(1));
        }
        return new Api.RollbackState(running, succeeded, message);
    }

    /**
     * Returns the node and the mounts that a rollback would affect.
     *
     * @throws OperationException if this node cannot start a rollback now
     */
    public Api.RollbackPreview preview() throws OperationException {
        requireServing();
        Config config = members.config();
        return new Api.RollbackPreview(
                config.cluster().self().name(),
                connections.all().stream()
                        .filter(each -> each.port() == config.master().ports().clients())
                        .map(each -> each.client().getAddress().getHostAddress())
                        .distinct()
                        .sorted()
                        .toList());
    }

    /**
     * Starts a rollback and returns immediately.
     *
     * @throws OperationException if this node cannot start a rollback now
     */
    public synchronized Api.RollbackState start(Api.Rollback request) throws OperationException {
        if (running) {
            throw new OperationException("another rollback is in progress");
        }
        ActiveMaster master = requireServing();
        report(true, false, "testing the restore of version " + request.version() + " while the cluster serves");
        Workers.startVirtual("rollback", () -> {
            try {
                report(false, true, run(request, master));
            } catch (IOException | RuntimeException e) {
                LOG.log(Level.ERROR, "the rollback failed", e);
                report(false, false, Failures.message(e));
            }
        });
        return new Api.RollbackState(running, succeeded, message);
    }

    private synchronized void report(boolean isRunning, boolean hasSucceeded, String text) {
        LOG.log(Level.INFO, "rollback: {0}", text);
        running = isRunning;
        succeeded = hasSucceeded;
        message = text;
        notifyAll();
    }

    private ActiveMaster requireServing() throws OperationException {
        Optional<ActiveMaster> master = lifecycle.state().ifServing();
        return RollbackRules.requireServing(
                CoreClient.isServing(view.get()) ? master : Optional.empty(), view.isPaused());
    }

    private String run(Api.Rollback request, ActiveMaster master) throws IOException, InterruptedException {
        Path work = store.runDirectory().resolve("rollback");
        DiskData old;
        try {
            restore(request, master, master.position().version(), work);
            report(true, false, "stopping mfsmaster and restoring the metadata; clients wait");
            ReplicaLifecycle.PendingRollback pending = thread.call(STEP_TIMEOUT, () -> stop(master));
            old = pending.stopped().get(STEP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            // Only now is it known which inode numbers and chunk IDs the restored metadata must reserve.
            MetadataFile restored = restore(request, master, old.nextVersion(), work);
            restored.writeVersion(pending.version());
            thread.call(STEP_TIMEOUT, () -> install(restored, pending.stopped().resultNow()));
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("mfsmaster did not stop in time, so the metadata was not rolled back", e);
        } finally {
            thread.run("end the rollback", () -> {
                lifecycle.setRollback(Optional.empty());
                events.selfChanged();
            });
        }
        try {
            FileTrees.delete(work); // After a failure, it contains the log of mfsmaster.
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not delete " + work + "; the rollback continues", e);
        }
        report(true, false, "loading the restored metadata");
        return RollbackRules.conclude(
                history.awaitServiceAfter(old.lineage().epoch(), LOAD_TIMEOUT), old.nextVersion());
    }

    /** @param endOfLog the version up to which the files must be readable */
    private MetadataFile restore(Api.Rollback request, ActiveMaster master, long endOfLog, Path work)
            throws IOException, InterruptedException {
        Config config = members.config();
        try (Closeable _ = new Archive(store.archiveDirectory()).lockShared()) {
            Timeline timeline = RollbackRules.source(
                    Catalogue.ofNode(config.local().dataPath()), request.epoch(), master.metadataId(), endOfLog);
            return new Restorer(
                            config.masterFiles(), line -> LOG.log(Level.INFO, "rollback: {0}", line), new Progress())
                    .skipping(Set.copyOf(request.skipped()))
                    .restoreInDataPath(timeline, _ -> request.version(), work);
        } catch (IOException e) {
            throw new IOException("the metadata was not rolled back: " + Failures.message(e), e);
        }
    }

    private ReplicaLifecycle.PendingRollback stop(ActiveMaster master) throws IOException, OperationException {
        if (!requireServing().equals(master)) {
            throw RollbackRules.cancelled();
        }
        var pending = new ReplicaLifecycle.PendingRollback(
                RollbackVersion.after(master.position().version()), new CompletableFuture<>());
        lifecycle.setRollback(Optional.of(pending));
        master.master().kill();
        return pending;
    }

    private Path install(MetadataFile restored, DiskData old) throws IOException {
        if (!lifecycle.isRollingBack()) {
            throw RollbackRules.cancelled();
        }
        Path directory = Files.createDirectory(store.nextReplicaDir());
        Files.move(restored.path(), directory.resolve(ReplicaDir.CHECKPOINT_NAME));
        DurableFile.fsyncDirectory(directory);
        DurableFile.fsyncParent(directory);
        DiskData data = DiskData.scan(directory, List.of(), old.lineage());
        store.saveLineage(directory, old.lineage());
        ReplicaState before = lifecycle.state();
        lifecycle.replaceFiles(data);
        StandbySwap.release(before);
        return directory;
    }
}

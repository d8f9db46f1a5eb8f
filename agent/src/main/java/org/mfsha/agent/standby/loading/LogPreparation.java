package org.mfsha.agent.standby.loading;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.mfsha.agent.standby.state.DiskData;
import org.mfsha.agent.standby.state.FollowedLeader;
import org.mfsha.agent.standby.state.ReceivedLog;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.agent.standby.state.ReplicaState;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.replica.Step;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.UnreportedLoss;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Executes {@link Step.PrepareLog}: turns the local files, or a download, into a {@link ReceivedLog} in the background.
 * Used only on the {@link ReplicaThread}.
 */
public final class LogPreparation {
    private static final Logger LOG = System.getLogger(LogPreparation.class.getName());

    private final ReplicaLifecycle lifecycle;
    private final ReplicaThread thread;
    private final ReplicaDirStore store;
    private final ReplicaBuilder builder;
    private final ReplicaSources sources;
    private CompletableFuture<Void> lossReported = CompletableFuture.completedFuture(null);
    private volatile boolean running;

    /** The result of a preparation. */
    public enum Outcome {
        /** New entries are appended in the existing directory. */
        CONTINUED,
        /** A new directory has replaced the files. */
        REPLACED,
        /** The node's data has changed during the preparation, so the result was discarded. */
        OBSOLETE,
        FAILED
    }

    /** Receives the outcome on the {@link ReplicaThread}. */
    public interface Listener {
        void onFinished(Outcome outcome) throws IOException;
    }

    public LogPreparation(
            ReplicaLifecycle lifecycle,
            ReplicaThread thread,
            ReplicaDirStore store,
            ReplicaBuilder builder,
            ReplicaSources sources) {
        this.lifecycle = lifecycle;
        this.thread = thread;
        this.store = store;
        this.builder = builder;
        this.sources = sources;
    }

    /** Starts a preparation, and returns at once. */
    public void start(Step.PrepareLog step, Listener listener) {
        ReplicaState before = lifecycle.state();
        FollowedLeader leader = lifecycle.followedLeader().orElseThrow();
        if (step.source() == Step.Source.LEADER) {
            lifecycle.explain("building a replica from " + leader.leader().id());
            LOG.log(
                    Level.INFO,
                    "downloading the metadata from {0}",
                    leader.leader().id());
        }
        if (before.ifUnloaded().isPresent() && step.endOfHistory() == 0) {
            LOG.log(
                    Level.WARNING,
                    "this node''s metadata belongs to another cluster or "
                            + "history, and will be archived; the leader is {0}",
                    leader.leader().id());
        }
        running = true;
        Workers.startVirtual("prepare-log", () -> {
            Optional<ReceivedLog> log = tryPrepare(step, before.ifUnloaded(), leader);
            thread.run("start storing the leader's entries", () -> {
                running = false;
                listener.onFinished(log.map(prepared -> tryInstall(step, before, prepared))
                        .orElse(isCurrent(before) ? Outcome.FAILED : Outcome.OBSOLETE));
            });
        });
    }

    private boolean isCurrent(ReplicaState state) {
        return lifecycle.state().equals(state) && !lifecycle.isRollingBack();
    }

    private Optional<ReceivedLog> tryPrepare(Step.PrepareLog step, Optional<DiskData> data, FollowedLeader leader) {
        try {
            if (step.source() == Step.Source.LEADER) {
                return builder.download(
                        leader,
                        data.map(old -> Math.min(old.nextVersion(), step.endOfHistory()))
                                .orElse(0L));
            }
            DiskData files = data.orElseThrow();
            Optional<ReceivedLog> continued = ReceivedLog.continuing(files, step.endOfHistory(), store);
            return continued.isPresent() ? continued : builder.copy(files, step.endOfHistory());
        } catch (IOException | RuntimeException | Error e) {
            LOG.log(
                    Level.WARNING,
                    "cannot store the leader''s entries until a replica is loaded: {0}",
                    Failures.message(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return Optional.empty();
    }

    private Outcome tryInstall(Step.PrepareLog step, ReplicaState before, ReceivedLog log) {
        Optional<DiskData> old = before.ifUnloaded();
        boolean continued = old.map(DiskData::directory).equals(Optional.of(log.directory()));
        try {
            if (!isCurrent(before)) {
                log.changelog().close();
                if (!continued) {
                    log.snapshot().close();
                    ReplicaBuilder.discard(log.directory());
                }
                return Outcome.OBSOLETE;
            }
            if (!continued) {
                if (old.isPresent() && step.lost().isPresent()) {
                    UnreportedLoss.write(old.get().directory(), step.lost().get());
                }
                // This writes the lineage file. From now on, a restarted agent uses this directory.
                log.enterEpoch(log.lineage());
            }
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not complete replica " + log.directory(), e);
            return Outcome.FAILED;
        }
        lifecycle.startReceiving(log);
        if (continued) {
            return Outcome.CONTINUED;
        }
        StandbySwap.release(before);
        reportLosses();
        return Outcome.REPLACED;
    }

    /**
     * Reports the lost entries of the replaced replicas in the background. That reads their whole checkpoint, which
     * must not delay this node in storing the leader's new entries.
     */
    public void reportLosses() {
        lossReported = lossReported
                .exceptionally(_ -> null)
                .thenRunAsync(this::reportMarkedReplicas, task -> Workers.startVirtual("lost-changes", task::run));
    }

    private void reportMarkedReplicas() {
        try {
            for (Path directory : store.replicaDirsExcept(List.of())) {
                Optional<Step.Lost> lost = UnreportedLoss.read(directory);
                if (lost.isPresent()) {
                    Lineage lineage = store.lineage(directory);
                    sources.reportLostChanges(directory, store.leaderLogs(lineage), lost.get());
                    UnreportedLoss.clear(directory);
                }
            }
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not list the lost changelog entries of a replaced replica", e);
        }
    }

    /** Returns a future that completes when the replaced directories are no longer being read. */
    public CompletableFuture<Void> lossReported() {
        return lossReported;
    }

    /** Returns whether a preparation is running. Thread-safe. */
    public boolean isRunning() {
        return running;
    }
}

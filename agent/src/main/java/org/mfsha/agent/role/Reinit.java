package org.mfsha.agent.role;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.StandbyController;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.agent.standby.state.ReplicaState;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.core.NodeId;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.workers.Failures;

/**
 * Executes {@code mfsha reinit}, which builds a new replica from the leader. The present one stays in use until the new
 * one is loaded, so this node can still take over, and keeps storing the leader's changes. Thread-safe.
 */
public record Reinit(
        ReplicaLifecycle lifecycle,
        ReplicaThread thread,
        StandbyController standbyController,
        ReplicaReport report,
        CurrentView view,
        PeerTable peers,
        Path archive) {
    /** Starts the build, or only describes it, and returns a message for the operator. */
    public String start(boolean dryRun) throws OperationException, InterruptedException {
        try {
            return thread.call(Duration.ofSeconds(30), () -> supersede(dryRun));
        } catch (IOException e) {
            throw new OperationException(Failures.message(e));
        }
    }

    private String supersede(boolean dryRun) throws IOException {
        if (lifecycle.state() instanceof ReplicaState.Serving) {
            throw new IOException("this node is the leader: run the command when it is a standby");
        }
        NodeId leader = servingLeader();
        Standby standby = lifecycle
                .state()
                .ifHot()
                .orElseThrow(() -> new IOException("the replica is already being rebuilt: " + report.describeBuild()));
        if (dryRun) {
            return "The metadata will be downloaded again from " + leader + ", and loaded by a second mfsmaster.\n"
                    + "The present replica stays in use until then, and is moved to " + archive + ".";
        }
        standby.markSuperseded();
        standbyController.reconcile();
        return "downloading the metadata from " + leader;
    }

    private NodeId servingLeader() throws IOException {
        Optional<NodeId> leader = view.get().leader();
        if (leader.isEmpty() || peers.leaderPosition().isEmpty()) {
            throw new IOException("no other node is serving as the leader, so this node keeps its replica");
        }
        if (view.isPaused()) {
            throw new IOException("no replica is replaced during a pause: `mfsha status` shows when it ends");
        }
        return leader.get();
    }

    /**
     * Returns what {@link #start} is doing. Does not block.
     *
     * @throws OperationException if it cannot continue
     */
    public Api.ReinitProgress progress() throws OperationException {
        if (lifecycle.state().ifHot().filter(standby -> !standby.isSuperseded()).isPresent()) {
            return new Api.ReinitProgress(true, "the new replica is in use");
        }
        try {
            NodeId leader = servingLeader();
            String reason = lifecycle.notReadyReason();
            return new Api.ReinitProgress(false, reason.isEmpty() ? "waiting for " + leader : reason);
        } catch (IOException e) {
            throw new OperationException("the replica was not replaced: " + Failures.message(e));
        }
    }
}

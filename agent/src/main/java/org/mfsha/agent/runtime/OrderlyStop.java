package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.role.LeaderController;
import org.mfsha.agent.role.ReplicaController;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.replica.Eligibility;
import org.mfsha.core.replica.StopPolicy;
import org.mfsha.linux.BootClock;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.storage.FinalDrain;
import org.mfsha.node.workers.Workers;

/**
 * Executes the {@link StopPolicy} before the agent exits. Only for internal election. {@link #run} is called by the
 * thread that stops the agent, and the other methods by any thread.
 */
final class OrderlyStop {
    private static final Logger LOG = System.getLogger(OrderlyStop.class.getName());
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private final ClusterState cluster;
    private final Requester requester;
    private final Optional<ReplicaController> replica;
    private final Runnable exit;
    private volatile boolean siteStops;

    /**
     * Creates the executor for one agent.
     *
     * @param replica empty on a witness
     * @param exit stops the agent as SIGTERM does, but with an exit status after which systemd does not start it again
     */
    OrderlyStop(ClusterState cluster, Requester requester, Optional<ReplicaController> replica, Runnable exit) {
        this.cluster = cluster;
        this.requester = requester;
        this.replica = replica;
        this.exit = exit;
    }

    /** Starts to stop this agent for {@code mfsha shutdown}, and returns at once. */
    void stopWithSite() {
        LOG.log(Level.INFO, "stopping, because `mfsha shutdown` was run");
        siteStops = true;
        Workers.startWhenPossible("exit", exit::run);
    }

    /**
     * Returns when the agent may exit. Its heartbeats must already announce the stop.
     *
     * @param handOver attempts a switchover
     */
    void run(Workers.Task handOver) throws InterruptedException {
        long since = BootClock.nanos();
        boolean hasTried = false;
        boolean hasLed = false;
        StopPolicy.Step step;
        do {
            Coordinator.View view = cluster.view().get();
            hasLed |= view.leading().isPresent();
            long waited = BootClock.nanos() - since;
            step = StopPolicy.next(new StopPolicy.Situation(part(view), keepsQuorum(), siteStops, hasTried, waited));
            switch (step) {
                // The decision also depends on the heartbeats and on the time, which do not change the view.
                case WAIT -> cluster.view().await(latest -> !latest.leading().equals(view.leading()), POLL_INTERVAL);
                case HAND_OVER -> {
                    handOver.run();
                    hasTried = true;
                    since = BootClock.nanos() - waited;
                }
                case DRAIN -> drain();
                case EXIT -> {}
            }
        } while (step == StopPolicy.Step.WAIT || step == StopPolicy.Step.HAND_OVER);
        if (hasLed) {
            leader().lastDrain().ifPresent(this::publish);
        }
        if (cluster.view().get().leading().isPresent() && !siteStops) {
            LOG.log(
                    Level.WARNING,
                    cluster.view().isPaused()
                            ? "shutting down during a pause: mfsmaster stops too, and no node will take "
                                    + "over until this agent starts again"
                            : "shutting down without a new leader: no standby could take over");
        }
    }

    private StopPolicy.Part part(Coordinator.View view) {
        if (view.leading().isPresent()) {
            return switch (view.leading().get()) {
                case SERVING -> StopPolicy.Part.SERVING;
                case ELECTED, STARTING, SWITCHING_OVER -> StopPolicy.Part.CHANGING;
                case SUSPENDED, DOWN, SALVAGING -> StopPolicy.Part.NONE;
            };
        }
        Optional<PeerStatus> leader = view.leader().flatMap(this::statusOf);
        if (leader.filter(OrderlyStop::isStopping).isPresent()) {
            return StopPolicy.Part.FOLLOWING_STOPPING_LEADER;
        }
        boolean votes = cluster.members().cluster().self().kind().votes();
        return leader.isPresent() && votes && view.pause().isEmpty() ? StopPolicy.Part.VOTING : StopPolicy.Part.NONE;
    }

    private boolean keepsQuorum() {
        ClusterConfig nodes = cluster.members().cluster();
        long staying = nodes.peers().stream()
                .filter(peer -> peer.kind().votes())
                .flatMap(peer -> statusOf(new NodeId(peer.name())).stream())
                .filter(status -> !isStopping(status))
                .count();
        return staying >= nodes.quorumSize();
    }

    private Optional<PeerStatus> statusOf(NodeId peer) {
        return cluster.peers().of(peer).filter(PeerTable.LastSeen::isReachable).map(PeerTable.LastSeen::status);
    }

    private static boolean isStopping(PeerStatus status) {
        return status.notReadyId().equals(RecordJson.label(Eligibility.Reason.STOPPING));
    }

    private LeaderController leader() {
        return replica.orElseThrow().leader();
    }

    private void drain() throws InterruptedException {
        try {
            leader().drainAndStop();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not drain the clients before the stop: {0}", e.getMessage());
        }
    }

    /** A candidate that misses the drain treats its next takeover like one after a crash. */
    private void publish(FinalDrain drain) {
        try {
            replica.orElseThrow().drains().store(drain);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not store the final drain: {0}", e.getMessage());
        }
        for (Node candidate : cluster.members().cluster().candidates()) {
            var id = new NodeId(candidate.name());
            try {
                if (cluster.peers().isReachable(id)) {
                    var _ = requester.call(id, Requests.STORE_DRAIN, drain);
                }
            } catch (IOException e) {
                LOG.log(Level.INFO, "could not send the final drain to {0}: {1}", id, e.getMessage());
            }
        }
    }
}

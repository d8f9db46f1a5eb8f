package org.mfsha.agent.runtime;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.DeletionProtocol;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.EvictionStore;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.StepDown;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.cluster.copies.CopyVerifier;
import org.mfsha.agent.leader.tasks.LeaderContext;
import org.mfsha.agent.role.ReplicaController;
import org.mfsha.agent.standby.CandidateHost;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.node.config.Config;
import org.mfsha.node.status.ProblemRegistry;
import org.mfsha.node.storage.KnownChunkservers;

/**
 * The state and services that an agent creates first, so that no component depends on one that is created later. Only
 * the classes that connect the components take this record. Each component takes the parts that it uses.
 *
 * @param members the current membership and configuration
 * @param network the transport to the other nodes
 * @param peers the latest heartbeat of each peer
 * @param health the results of all nodes' readiness checks
 * @param events the input queue of this node's core
 * @param view the core's current view
 * @param history all known takeovers
 * @param chunkservers the chunkservers of the leader's mfsmaster
 * @param deletions the deletions that may be running on chunkservers
 * @param evictions the sessions whose mounts must not return
 * @param stepDown decides whether this node gives up the leadership
 * @param problems the problems that this agent detects
 * @param failed counted down after a fatal error; the process then exits
 */
record Cluster(
        Members members,
        Network network,
        PeerTable peers,
        HealthTable health,
        EventQueue events,
        CurrentView view,
        TakeoverHistory history,
        KnownChunkservers chunkservers,
        DeletionProtocol deletions,
        EvictionStore evictions,
        StepDown stepDown,
        ProblemRegistry problems,
        CountDownLatch failed) {
    /** Returns a client that submits commands to this node's core and waits for their effect. */
    CoreClient core() {
        return new CoreClient(events, view);
    }

    /** Returns the tables that describe the cluster. */
    ClusterState state() {
        return new ClusterState(members, peers, health, view, history);
    }

    /** Creates a candidate's check of the copies on chunkservers that may have lost power. */
    CopyVerifier newCopyVerifier(Path dataPath) {
        return new CopyVerifier(dataPath, chunkservers, network, new CurrentCandidates(members, peers, view));
    }

    /** Creates the owner of a candidate's metadata; see {@link ReplicaController} for the parameters. */
    ReplicaController newReplicaController(Config config, CandidateHost host, Supplier<List<Condition>> hostConditions)
            throws IOException {
        var leaderContext = new LeaderContext(
                state(),
                network,
                events,
                chunkservers,
                deletions,
                evictions,
                stepDown,
                problems,
                host.launcher(),
                host.virtualIp(),
                host.connections(),
                host.copies());
        return new ReplicaController(
                config, host, state(), network, events, stepDown, problems, failed, leaderContext, hostConditions);
    }
}

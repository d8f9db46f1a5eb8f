package org.mfsha.agent.leader.tasks;

import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.DeletionProtocol;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.EvictionStore;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.StepDown;
import org.mfsha.agent.cluster.copies.CopyVerifier;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.node.status.ProblemRegistry;
import org.mfsha.node.storage.KnownChunkservers;

/**
 * The parts of the agent from which the leader's tasks are created at each takeover. A task itself takes only those
 * that it uses.
 *
 * @param connections the known client connections of the leader
 */
public record LeaderContext(
        ClusterState cluster,
        Network network,
        EventQueue events,
        KnownChunkservers chunkservers,
        DeletionProtocol deletions,
        EvictionStore evictions,
        StepDown stepDown,
        ProblemRegistry problems,
        MasterLauncher launcher,
        VirtualIp virtualIp,
        KnownConnections connections,
        CopyVerifier copies) {}

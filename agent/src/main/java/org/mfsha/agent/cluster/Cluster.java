package org.mfsha.agent.cluster;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.mfsha.agent.cluster.status.ProblemRegistry;
import org.mfsha.agent.config.Key;

/**
 * The state and services that all components of an agent share. They are created first, so that no component depends on
 * one that is created later.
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
 * @param stepDown decides whether this node gives up the leadership
 * @param problems the problems that this agent detects
 * @param failed counted down after a fatal error; the process then exits
 */
public record Cluster(
        Members members,
        Network network,
        PeerTable peers,
        HealthTable health,
        EventQueue events,
        CurrentView view,
        TakeoverHistory history,
        KnownChunkservers chunkservers,
        DeletionProtocol deletions,
        StepDown stepDown,
        ProblemRegistry problems,
        CountDownLatch failed) {
    /** Returns a client that submits commands to this node's core and waits for their effect. */
    public CoreClient core() {
        return new CoreClient(events, view);
    }

    /** Returns whether an operator has paused automatic failover. */
    public boolean isPaused() {
        return view.get().pause().isPresent();
    }

    /** Returns why this node's wall clock prevents a takeover; empty if it does not. */
    public Optional<String> unsafeClockReason() {
        return ClockRules.danger(
                peers.clockOffsets(members.cluster()),
                Duration.ofSeconds(members.config().value(Key.MAX_CLOCK_OFFSET_SECONDS)));
    }

    /** Returns why this node's configuration prevents a takeover; empty if it does not. */
    public Optional<String> outdatedConfigReason() {
        return health.outdatedConfigReason(members.config().synchronous());
    }
}

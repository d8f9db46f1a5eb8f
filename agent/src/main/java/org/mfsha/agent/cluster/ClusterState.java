package org.mfsha.agent.cluster;

import java.time.Duration;
import java.util.Optional;
import org.mfsha.core.history.Lineage;
import org.mfsha.node.config.Key;

/**
 * This node's knowledge of the cluster, for decisions that combine several tables. Code that reads only some of them
 * takes those. Thread-safe.
 *
 * @param members the current membership and configuration
 * @param peers the latest heartbeat of each peer
 * @param health the results of all nodes' readiness checks
 * @param view the core's current view
 * @param history all known takeovers
 */
public record ClusterState(
        Members members, PeerTable peers, HealthTable health, CurrentView view, TakeoverHistory history) {
    /** Returns why this node's wall clock prevents a takeover; empty if it does not. */
    public Optional<String> unsafeClockReason() {
        return ClockRules.danger(
                peers.clockOffsets(members.cluster()),
                Duration.ofSeconds(members.config().value(Key.MAX_CLOCK_OFFSET_SECONDS)));
    }

    /** Returns why this node's configuration prevents a takeover with a log of this lineage; empty if it does not. */
    public Optional<String> outdatedConfigReason(Lineage log) {
        return health.installedConfig().blocker(configKnowledge(log));
    }

    /** Returns the inputs of {@link InstalledConfig}'s decisions, for a node whose log has this lineage. */
    public InstalledConfig.Knowledge configKnowledge(Lineage log) {
        String self = members.cluster().self().name();
        return new InstalledConfig.Knowledge(
                health.knownConfigVersion(),
                members.config().synchronous(),
                log.last().map(epoch -> epoch.leader().name()).filter(leader -> !leader.equals(self)));
    }
}

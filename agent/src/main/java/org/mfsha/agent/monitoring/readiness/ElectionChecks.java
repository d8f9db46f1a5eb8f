package org.mfsha.agent.monitoring.readiness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.ClockRules;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.ProblemSource;

/** Reports a slow disk, a wrong clock, and voters that this node does not hear. Thread-safe. */
final class ElectionChecks implements ProblemSource {
    private final Members members;
    private final PeerTable peers;
    private final Supplier<Duration> voteWriteTime;

    /** @param voteWriteTime how long this node takes to persist a vote */
    ElectionChecks(Members members, PeerTable peers, Supplier<Duration> voteWriteTime) {
        this.members = members;
        this.peers = peers;
        this.voteWriteTime = voteWriteTime;
    }

    /** Does not block. */
    @Override
    public List<Problem> problems() {
        Config config = members.config();
        ClusterConfig cluster = config.cluster();
        String self = cluster.self().name();
        List<Problem> found = new ArrayList<>();
        if (!cluster.isExternal()) {
            Duration electionTimeout =
                    Duration.ofMillis(Math.max(config.value(Key.LEASE_MILLIS), config.value(Key.DETECTION_MILLIS)));
            ReadinessRules.slowDisk(self, voteWriteTime.get(), electionTimeout).ifPresent(found::add);
        }
        ClockRules.degradation(self, peers.clockOffsets(cluster)).ifPresent(found::add);
        for (Node peer : cluster.peers()) {
            if (exchangeVotes(cluster.self(), peer) && !peers.isReachable(new NodeId(peer.name()))) {
                found.add(ProblemId.NODE_UNREACHABLE.problem(
                        peer.name(),
                        self + " receives no messages from " + peer.name(),
                        "open port " + cluster.agentPort() + " between them"));
            }
        }
        return found;
    }

    private static boolean exchangeVotes(Node one, Node other) {
        return one.kind().votes()
                && other.kind().votes()
                && (one.kind() == NodeKind.CANDIDATE || other.kind() == NodeKind.CANDIDATE);
    }
}

package org.mfsha.agent.cluster;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.mfsha.agent.network.messages.PeerMessage.VoterReport;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.linux.BootClock;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Holds the peers' latest {@link VoterReport}s, from which a node without a voter state learns whether the cluster is
 * new or its own disk was lost. Thread-safe.
 */
public final class VoterTable {
    private record Received(VoterReport report, long atNanos) {}

    private final Map<String, Received> reports = new ConcurrentHashMap<>();

    void accept(String node, VoterReport report) {
        reports.put(node, new Received(report, BootClock.nanos()));
    }

    private boolean reports(Node node, Predicate<VoterReport> condition) {
        Received latest = reports.get(node.name());
        return latest != null
                && BootClock.nanos() - latest.atNanos() < PeerTable.HEARTBEAT_TIMEOUT_NANOS
                && condition.test(latest.report());
    }

    /** Returns whether a node, which need not be a member, is reachable and has accepted an epoch. */
    public boolean isEstablished(Node node) {
        return reports(node, VoterReport::established);
    }

    /** Returns whether a member reports that it has started with an empty disk. */
    public boolean isLost(Node node) {
        return reports(node, VoterReport::lost);
    }

    /** Returns whether all other voters are reachable, and none has ever accepted an epoch. */
    public boolean isNew(ClusterConfig cluster) {
        return otherVoters(cluster).allMatch(node -> reports(node, report -> !report.established()));
    }

    private static Stream<Node> otherVoters(ClusterConfig cluster) {
        return cluster.peers().stream().filter(node -> node.kind().votes());
    }

    /** Returns whether this node counts towards a quorum but has never made a promise. */
    public static boolean isBlankVoter(ClusterConfig cluster, VoterState state) {
        return !cluster.isExternal() && cluster.self().kind().votes() && state.promised() == 0;
    }

    /** Returns whether a node votes. In an existing cluster, a node with an empty disk does not. */
    public boolean counts(Node node, ClusterConfig cluster, VoterState state) {
        boolean established = state.accepted().epoch() > 0;
        return node.kind().votes()
                && (cluster.isExternal()
                        || (!established && isNew(cluster))
                        || (node.equals(cluster.self()) ? established : isEstablished(node)));
    }

    /** Returns this node's report. Only members receive reports, so a node that is not added yet is not lost. */
    public VoterReport localReport(ClusterConfig cluster, VoterState state) {
        return new VoterReport(
                state.accepted().epoch() > 0,
                isBlankVoter(cluster, state) && otherVoters(cluster).anyMatch(this::isEstablished));
    }

    /** Returns a problem for each node that does not vote because it has no voter state. */
    public List<Problem> problems(ClusterConfig cluster, VoterState state) {
        boolean lost = localReport(cluster, state).lost();
        if (!lost && isBlankVoter(cluster, state) && !isNew(cluster)) {
            // Peers that remember a higher incarnation number drop this node's messages, so it cannot know which case
            // applies.
            return List.of(ProblemId.NO_VOTER_STATE.local(
                    "the node has an empty voter state, and does not vote",
                    "start all nodes of a new cluster, or add it with `mfsha member add`."
                            + " If it was a member before, replace it"));
        }
        return cluster.voters().stream()
                .filter(node -> node.equals(cluster.self()) ? lost : isLost(node))
                .map(node -> ProblemId.NO_VOTER_STATE.problem(
                        node.name(),
                        node.name() + " has lost its voter state and does not vote",
                        "mount its DATA_PATH, or replace the node"))
                .toList();
    }
}

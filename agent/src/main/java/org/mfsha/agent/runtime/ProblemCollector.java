package org.mfsha.agent.runtime;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.admin.doctor.VersionsCheck;
import org.mfsha.agent.cluster.crypto.DropReason;
import org.mfsha.agent.cluster.status.AppendOutcome;
import org.mfsha.agent.cluster.status.NoLeaderId;
import org.mfsha.agent.cluster.status.NodeStatus;
import org.mfsha.agent.cluster.status.PauseStatus;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.agent.cluster.status.TakeoverRecord;
import org.mfsha.agent.cluster.transport.RejectedPeer;
import org.mfsha.agent.config.Addresses;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.Guide;
import org.mfsha.core.replica.Eligibility.Reason;

/** Derives problems from the state of the whole cluster, which no single component reports. */
final class ProblemCollector {
    private static final long RECENT_NANOS = 60_000_000_000L;
    private static final long MAX_LAG_ENTRIES = 10_000;
    /**
     * How long lost entries are reported. MooseFS deletes chunks that belong to no file after seven days
     * (UNUSED_DELETE_TIMEOUT, chunks.c, 3.0.117).
     */
    private static final long LOSS_REPORT_MILLIS = Duration.ofDays(7).toMillis();

    private ProblemCollector() {}

    /**
     * Returns the current problems.
     *
     * @param mismatchedPeers the nodes whose settings hash differs from this node's
     */
    static List<Problem> list(
            List<NodeStatus> nodes, List<String> mismatchedPeers, Optional<TakeoverRecord> lastTakeover) {
        List<Problem> problems = new ArrayList<>();
        for (String peer : mismatchedPeers) {
            problems.add(ProblemId.ELECTION_SETTINGS_MISMATCH.problem(
                    peer,
                    peer + " and this node ignore each other in elections because their "
                            + "CANDIDATES, WITNESSES or LEASE_MILLIS differ",
                    "make the settings identical and restart that node's agent"));
        }
        Optional<String> leader = StatusCollector.leader(nodes);
        boolean isAlone = nodes.stream().filter(NodeStatus::reachable).count() == 1;
        for (NodeStatus node : nodes) {
            if (!node.reachable()) {
                problems.add(unreachable(node.name(), isAlone));
            }
            addNodeProblems(node, leader.equals(Optional.of(node.name())), problems);
        }
        if (leader.isEmpty() && nodes.stream().anyMatch(node -> node.isBlockedBy(Reason.AWAITING_ADOPTION))) {
            // No node can be a hot standby before the adoption, and the status already advises it.
            problems.removeIf(problem -> problem.id() == ProblemId.STANDBY_NOT_READY);
        }
        VersionsCheck.of(leader, nodes, Map.of()).nextStep().ifPresent(problems::add);
        lastTakeover
                .filter(takeover ->
                        System.currentTimeMillis() - takeover.startedAt().toEpochMilli() < LOSS_REPORT_MILLIS)
                .flatMap(TakeoverRecord::appends)
                .flatMap(AppendOutcome::fileWarning)
                .ifPresent(warning -> problems.add(ProblemId.APPENDS_AT_RISK.problem(
                        Problem.CLUSTER,
                        "after the latest takeover, " + warning,
                        "end any mfsmount that is still cut off with `kill -9`, and check these files")));
        lastTakeover
                .filter(takeover -> takeover.lostCount() > 0
                        && !takeover.hasAllAcked() // Otherwise none of them was acknowledged to clients.
                        && System.currentTimeMillis() - takeover.startedAt().toEpochMilli() < LOSS_REPORT_MILLIS)
                .ifPresent(takeover -> problems.add(ProblemId.CHANGES_LOST.problem(
                        Problem.CLUSTER,
                        takeover.lostCount()
                                + (takeover.lostCount() == 1 ? " changelog entry was" : " changelog entries were")
                                + " lost in the takeover of epoch "
                                + takeover.epoch(),
                        "run `mfsha history --lost " + takeover.epoch() + "` for details")));
        return List.copyOf(problems);
    }

    /** Returns a problem for each peer whose messages were rejected in the last minute. */
    static List<Problem> rejectedPeers(List<RejectedPeer> rejectedPeers, ClusterConfig cluster) {
        return rejectedPeers.stream()
                .filter(peer -> System.nanoTime() - peer.lastNanos() < RECENT_NANOS)
                .map(peer -> describe(peer, cluster))
                .toList();
    }

    private static Problem describe(RejectedPeer peer, ClusterConfig cluster) {
        String source = Addresses.format(peer.source());
        String subject = cluster.nodes().stream()
                .filter(node -> node.hasAddress(peer.source()))
                .findFirst()
                .map(node -> node.name())
                .orElse(source);
        if (peer.reason() != DropReason.UNDECRYPTABLE) {
            return ProblemId.NO_VOTER_STATE.problem(
                    subject,
                    "ignoring messages from " + source + " (" + peer.count()
                            + " so far): its agent was started from an empty disk or an old copy of DATA_PATH and"
                            + " has lost its promises, or another agent uses the same node name",
                    "see " + Guide.TROUBLESHOOTING.section("A node with a lost disk"));
        }
        if (cluster.hasNodeAt(peer.source())) {
            return ProblemId.KEY_MISMATCH.problem(
                    subject,
                    "could not decrypt messages from " + source + " (" + peer.count() + " so far)",
                    "copy the cluster's key file to that node");
        }
        return ProblemId.KEY_MISMATCH.problem(
                subject,
                source + " is not a cluster node and sends messages without the cluster key (" + peer.count()
                        + " so far)",
                "restrict access to AGENT_PORT to the cluster nodes");
    }

    private static Problem unreachable(String node, boolean isAlone) {
        String firstStep = isAlone
                ? "no other node answers, so check this host's own network first with `ip -brief address`. The others"
                        + " may still be serving. Then "
                : "";
        return ProblemId.NODE_UNREACHABLE.problem(
                node,
                node + " is not reachable",
                firstStep + "ping "
                        + node + ". If it answers, run `systemctl status mfsha` there, and check that AGENT_PORT is"
                        + " open in all firewalls. Otherwise check its power and its network");
    }

    private static void addNodeProblems(NodeStatus node, boolean isLeader, List<Problem> problems) {
        if (node.role() == Role.SUPERSEDED) {
            problems.add(ProblemId.NODE_SUPERSEDED.problem(
                    node.name(),
                    node.name() + " can no longer vote or serve, because a new cluster was forced without it",
                    "see " + Guide.SECOND_SITE.section("When the old site returns")));
        }
        for (Problem degradation : node.degradations()) {
            problems.add(degradation.withId(degradation.id().onNode(isLeader)));
        }
        if (node.reachable()) {
            node.notReadyReason()
                    .map(reason -> ProblemId.STANDBY_NOT_READY.problem(
                            node.name(),
                            node.name() + (node.isRemote() ? " is not ready: " : " is not a hot standby: ") + reason,
                            remedyForStandby(node)))
                    .ifPresent(problems::add);
        }
        if (node.lagEntries().orElse(0L) > MAX_LAG_ENTRIES) {
            problems.add(ProblemId.REPLICATION_LAG.problem(
                    node.name(),
                    node.name() + " is " + node.lagEntries().get() + " changelog entries behind the leader",
                    "if this persists, check its network, disk and CPU load"));
        }
    }

    /** Returns the next step for a node that is not ready. Its own description of the reason can add details. */
    private static String remedyForStandby(NodeStatus node) {
        String name = node.name();
        String readLog = "if this persists, read `journalctl -u mfsha` on " + name;
        return Stream.of(Reason.values())
                .filter(node::isBlockedBy)
                .findFirst()
                .map(reason -> switch (reason) {
                    case MAINTENANCE -> "when the work is done, run `mfsha maintenance " + name + " off`";
                    case NO_RESOURCES -> "run `df`, `df -i` and `systemctl status mfsha` on " + name;
                    case NO_LINK, NO_SECONDARY_LINK, ISOLATED -> "run `ip link` on " + name + ", and check its network";
                    case PORTS_IN_USE -> "find the other process with `ss -ltnp` on " + name;
                    case CLOCK_WRONG -> "run `timedatectl` on " + name + ", and synchronize its clock";
                    case MOOSEFS_OUTDATED -> "install the leader's version of MooseFS on " + name;
                    case DEGRADED -> "solve the other problems of " + name;
                    default -> readLog;
                })
                .orElse(readLog);
    }

    private static String maintenanceHints(List<NodeStatus> nodes) {
        return nodes.stream()
                .filter(node -> node.role() == Role.MAINTENANCE)
                .map(node -> "; " + node.name() + " is in maintenance mode (end it with `mfsha maintenance "
                        + node.name() + " off`)")
                .collect(Collectors.joining());
    }

    record NoLeader(NoLeaderId id, String reason) {}

    /** Returns the reason why the cluster has no leader. */
    static NoLeader noLeader(ClusterConfig cluster, List<NodeStatus> nodes, Optional<PauseStatus> pause) {
        if (nodes.stream().anyMatch(node -> node.role() == Role.SUPERSEDED)) {
            return new NoLeader(
                    NoLeaderId.SUPERSEDED, "this cluster was superseded by `mfsha force-new-cluster` on another node");
        }
        if (pause.isPresent()) {
            return new NoLeader(
                    NoLeaderId.PAUSED,
                    "the cluster is paused " + pause.get().formatExpiry()
                            + ": no node takes over until the pause expires or " + howToResume(pause.get(), nodes));
        }
        List<String> missing = nodes.stream()
                .filter(node -> !node.reachable())
                .map(NodeStatus::name)
                .filter(cluster::isVoter)
                .toList();
        if (cluster.isExternal()) {
            return nodes.stream().noneMatch(NodeStatus::hot)
                    ? new NoLeader(NoLeaderId.NO_NODE_READY, "no node is ready to become the leader")
                    : new NoLeader(
                            NoLeaderId.NOT_PROMOTED,
                            "the external failover manager has not promoted any reachable node: check its log, and run"
                                    + " `mfsha external-check` on each node");
        }
        int voters = cluster.voters().size();
        int present = voters - missing.size();
        if (present < cluster.quorumSize()) {
            return new NoLeader(
                    NoLeaderId.NO_QUORUM,
                    "only " + present + " of " + voters + " nodes are reachable, but a quorum requires "
                            + cluster.quorumSize() + "; unreachable: " + String.join(", ", missing));
        }
        boolean firstStart = nodes.stream().allMatch(node -> node.epoch() == 0)
                && nodes.stream().flatMap(node -> node.position().stream()).allMatch(position -> position.epoch() == 0);
        if (firstStart && !missing.isEmpty()) {
            return new NoLeader(
                    NoLeaderId.FIRST_ELECTION,
                    "the first election requires all nodes; unreachable: " + String.join(", ", missing));
        }
        if (nodes.stream().noneMatch(ProblemCollector::mayWin)) {
            return new NoLeader(
                    NoLeaderId.NO_NODE_READY, "no node is ready to become the leader" + maintenanceHints(nodes));
        }
        return new NoLeader(NoLeaderId.ELECTION, "an election is in progress");
    }

    /**
     * Returns the condition under which {@code mfsha pause} can be ended, as the end of a sentence. It includes
     * starting the leader's agent if that is unreachable, because only that agent can end the pause.
     */
    private static String howToResume(PauseStatus pause, List<NodeStatus> nodes) {
        boolean reachable = nodes.stream().anyMatch(node -> node.name().equals(pause.leader()) && node.reachable());
        return (reachable ? "" : "the agent on " + pause.leader() + " is started and ") + "`mfsha resume` is run";
    }

    /** A node that lacks entries keeps campaigning, in case a node that has them returns. */
    private static boolean mayWin(NodeStatus node) {
        return node.hot() || (node.role() == Role.PREPARING && !node.isBlockedBy(Reason.ENTRIES_MISSING));
    }
}

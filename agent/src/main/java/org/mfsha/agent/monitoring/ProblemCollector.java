package org.mfsha.agent.monitoring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.network.crypto.DropReason;
import org.mfsha.agent.network.transport.RejectedPeer;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.node.checks.VersionsCheck;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.status.NoLeaderId;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.PauseStatus;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Role;

/** Derives problems from the state of the whole cluster, which no single component reports. */
public final class ProblemCollector {
    private static final long RECENT_NANOS = 60_000_000_000L;
    private static final long MAX_LAG_ENTRIES = 10_000;
    private static final String NO_NODE_READY = "no node is ready to become the leader";

    /** The roles of an elected node whose mfsmaster does not serve. */
    private static final Set<Role> ELECTED_ROLES = Set.of(Role.PREPARING, Role.SUSPENDED, Role.DOWN);

    private static final Problem CLIENTS_BLOCKED = ProblemId.CLIENTS_BLOCKED.problem(
            Problem.CLUSTER,
            "clients are blocked because SYNCHRONOUS is strict and no standby is in sync",
            "start a standby, or set SYNCHRONOUS = on and run `mfsha reload` on the leader");

    private ProblemCollector() {}

    /** Returns the problems that follow from the states of the nodes. */
    static List<Problem> ofNodes(List<NodeStatus> nodes, int agentPort) {
        List<Problem> problems = new ArrayList<>();
        Optional<String> leader = StatusCollector.leader(nodes);
        boolean isAlone = nodes.stream().filter(NodeStatus::reachable).count() == 1;
        for (NodeStatus node : nodes) {
            if (!node.reachable()) {
                problems.add(unreachable(node.name(), isAlone, agentPort));
            }
            addNodeProblems(node, leader.equals(Optional.of(node.name())), problems);
        }
        if (leader.isEmpty() && nodes.stream().anyMatch(node -> node.isBlockedBy(Reason.AWAITING_ADOPTION))) {
            // No node can be a hot standby before the adoption, and the status already advises it.
            problems.removeIf(problem -> problem.id() == ProblemId.STANDBY_NOT_READY);
        }
        VersionsCheck.of(leader, nodes, Map.of()).nextStep().ifPresent(problems::add);
        return List.copyOf(problems);
    }

    /**
     * Replaces a node's reports of unreachable peers with one problem of that node.
     *
     * @param reported the problems that the node has detected, without those about peers that may really be down
     */
    static List<Problem> withBlockedMessages(String node, List<Problem> reported, int agentPort) {
        Map<Boolean, List<Problem>> byUnreachable =
                reported.stream().collect(Collectors.partitioningBy(found -> found.id() == ProblemId.NODE_UNREACHABLE));
        String senders = byUnreachable.getOrDefault(true, List.of()).stream()
                .map(Problem::subject)
                .collect(Collectors.joining(", "));
        if (senders.isEmpty()) {
            return reported;
        }
        Problem blocked = ProblemId.MESSAGES_BLOCKED.problem(
                node,
                node + " receives no messages from the running agents of " + senders + ", so an election can fail",
                "open port " + agentPort + " of " + node + " for UDP from all nodes, and check the network");
        return Stream.concat(Stream.of(blocked), byUnreachable.getOrDefault(false, List.of()).stream())
                .toList();
    }

    /** Returns the effect of having no synchronous standby. */
    static Problem withoutSynchronousStandby(SynchronousStandbys.Mode mode, int agentPort) {
        if (mode == SynchronousStandbys.Mode.STRICT) {
            return CLIENTS_BLOCKED;
        }
        return ProblemId.NOT_SYNCHRONOUS.problem(
                Problem.CLUSTER,
                "no standby is in sync, so new changes have no second copy: if the leader's host fails now, no node"
                        + " takes over until it returns",
                "start or repair a standby, or wait until it has caught up. It needs the leader's TCP port "
                        + agentPort);
    }

    /** Returns a problem for each of the peers, whose settings hash differs from this node's. */
    public static List<Problem> mismatchedPeers(Collection<NodeId> peers) {
        return peers.stream()
                .map(NodeId::name)
                .map(peer -> ProblemId.ELECTION_SETTINGS_MISMATCH.problem(
                        peer,
                        peer + " and this node ignore each other in elections because their "
                                + "CANDIDATES, WITNESSES, ELECTION or LEASE_MILLIS differ",
                        "make the settings identical, and restart the agent on each node whose file has changed"))
                .toList();
    }

    /** Returns a problem for each peer whose messages were rejected in the last minute. */
    public static List<Problem> rejectedPeers(List<RejectedPeer> rejectedPeers, ClusterConfig cluster) {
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
                    "stop that agent, and mount its original DATA_PATH or replace the node");
        }
        if (cluster.hasNodeAt(peer.source())) {
            return ProblemId.KEY_MISMATCH.problem(
                    subject,
                    "could not decrypt messages from " + source + " (" + peer.count() + " so far)",
                    "compare the key fingerprints that `mfsha doctor` shows on all nodes, copy the cluster's key file"
                            + " to the node that differs, and restart its agent");
        }
        return ProblemId.KEY_MISMATCH.problem(
                subject,
                source + " is not a cluster node and sends messages without the cluster key (" + peer.count()
                        + " so far)",
                "restrict access to port " + cluster.agentPort() + " to the cluster nodes");
    }

    private static Problem unreachable(String node, boolean isAlone, int agentPort) {
        String firstStep = isAlone
                ? "no other node answers, so check this host's own network first with `ip -brief address`. The others"
                        + " may still be serving. Then "
                : "";
        return ProblemId.NODE_UNREACHABLE.problem(
                node,
                node + " is not reachable",
                firstStep + "ping "
                        + node + ". If it answers, run `systemctl status mfsha` there, and check that port " + agentPort
                        + " is open in all firewalls. Otherwise check its power and its network");
    }

    private static void addNodeProblems(NodeStatus node, boolean isLeader, List<Problem> problems) {
        if (node.role() == Role.SUPERSEDED) {
            problems.add(ProblemId.NODE_SUPERSEDED.problem(
                    node.name(),
                    node.name() + " can no longer vote or serve, because a new cluster was forced without it",
                    "run `mfsha leave` on it, and add it to the new cluster under another name"));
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
        if (node.reachable() && node.lagEntries().orElse(0L) > MAX_LAG_ENTRIES) {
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
                    case PORTS_IN_USE -> "find the other process with `ss -tanp` on " + name;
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
                    ? new NoLeader(NoLeaderId.NO_NODE_READY, noExternalNodeReady(nodes))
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
        List<String> ignored = nodes.stream()
                .filter(node -> node.reachable() && !node.settingsMatch().orElse(true))
                .map(NodeStatus::name)
                .filter(cluster::isVoter)
                .toList();
        if (present - ignored.size() < cluster.quorumSize()) {
            return new NoLeader(
                    NoLeaderId.NO_QUORUM,
                    "only " + (present - ignored.size()) + " of " + voters + " nodes can vote together with this"
                            + " one, but a quorum requires " + cluster.quorumSize() + "; with other election"
                            + " settings: " + String.join(", ", ignored)
                            + (missing.isEmpty() ? "" : "; unreachable: " + String.join(", ", missing)));
        }
        boolean firstStart = nodes.stream().allMatch(node -> node.epoch() == 0)
                && nodes.stream().flatMap(node -> node.position().stream()).allMatch(position -> position.epoch() == 0);
        if (firstStart && !missing.isEmpty()) {
            return new NoLeader(
                    NoLeaderId.FIRST_ELECTION,
                    "no reachable node has the metadata of an earlier leader, and the first election requires all"
                            + " nodes; unreachable: " + String.join(", ", missing));
        }
        Optional<String> hidden = hiddenLeader(cluster, nodes);
        if (nodes.stream().noneMatch(ProblemCollector::mayWin)) {
            return new NoLeader(NoLeaderId.NO_NODE_READY, hidden.orElse(NO_NODE_READY + maintenanceHints(nodes)));
        }
        return new NoLeader(NoLeaderId.ELECTION, hidden.orElse("an election is in progress"));
    }

    private static List<String> unreachableCandidates(List<NodeStatus> nodes) {
        return nodes.stream()
                .filter(node -> !node.reachable() && node.kind().equals(NodeKind.CANDIDATE.label()))
                .map(NodeStatus::name)
                .toList();
    }

    /** Without a quorum, nothing keeps an unreachable candidate from serving. */
    private static String noExternalNodeReady(List<NodeStatus> nodes) {
        List<String> unknown = unreachableCandidates(nodes);
        return unknown.isEmpty()
                ? NO_NODE_READY
                : "no reachable node is ready to become the leader; " + String.join(", ", unknown)
                        + (unknown.size() == 1 ? " is" : " are") + " unreachable, and may be serving";
    }

    /**
     * Describes a leader that only another node can reach. A node reports epoch 0 unless it follows a leader, or is
     * about to serve itself.
     */
    private static Optional<String> hiddenLeader(ClusterConfig cluster, List<NodeStatus> nodes) {
        List<String> unknown = unreachableCandidates(nodes);
        List<NodeStatus> following = nodes.stream()
                .filter(node -> node.reachable() && node.epoch() > 0 && cluster.isVoter(node.name()))
                .toList();
        if (unknown.isEmpty() || following.stream().anyMatch(node -> ELECTED_ROLES.contains(node.role()))) {
            return Optional.empty();
        }
        return following.stream()
                .map(NodeStatus::name)
                .filter(name -> !name.equals(cluster.self().name()))
                .findFirst()
                .map(name -> "this node cannot reach " + String.join(", ", unknown) + ", but " + name
                        + " follows a leader; run `mfsha status` on " + name);
    }

    /**
     * Returns the condition under which {@code mfsha pause} ends early, as the end of a sentence. Only the leader's
     * agent can end it, and does so by itself when it restarts.
     */
    private static String howToResume(PauseStatus pause, List<NodeStatus> nodes) {
        boolean reachable = nodes.stream().anyMatch(node -> node.name().equals(pause.leader()) && node.reachable());
        return reachable ? "`mfsha resume` is run" : "the agent on " + pause.leader() + " is started again";
    }

    /** A node that lacks entries keeps campaigning, in case a node that has them returns. */
    private static boolean mayWin(NodeStatus node) {
        return node.hot() || (node.role() == Role.PREPARING && !node.isBlockedBy(Reason.ENTRIES_MISSING));
    }
}

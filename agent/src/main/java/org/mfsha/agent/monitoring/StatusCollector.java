package org.mfsha.agent.monitoring;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PauseTracker;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.PeerTable.LastSeen;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.monitoring.ProblemCollector.NoLeader;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SharedSettings;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.status.BackupStatus;
import org.mfsha.node.status.Impact;
import org.mfsha.node.status.NoLeaderId;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.NodeReport.Serving;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.PauseStatus;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.ProblemRegistry;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.RecoveryStatus;
import org.mfsha.node.status.RiskRule;
import org.mfsha.node.status.Role;
import org.mfsha.node.status.Scope;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.SynchronousStatus;
import org.mfsha.node.status.TakeoverRecord;

/**
 * Builds the cluster status as seen from this node, for the CLI and the HTTP server. Thread-safe.
 *
 * <p>Detected problems have two sources: this node's {@link ProblemRegistry}, and the reports of its peers. The status
 * adds only the conclusions that need the state of all nodes.
 */
public final class StatusCollector {
    private static final Set<ProblemId> NETWORK_SYMPTOMS =
            Set.of(ProblemId.VIRTUAL_IP_UNREACHABLE, ProblemId.NO_CHUNKSERVERS);

    private final Members members;
    private final PeerTable peers;
    private final HealthTable health;
    private final Supplier<ReportedState> localState;
    private final Supplier<Optional<Serving>> localServing;
    private final Supplier<Optional<Long>> replyWaitMicros;
    private final CurrentView view;
    private final TakeoverHistory history;
    private final PauseTracker pauses;
    private final ProblemRegistry registry;

    /**
     * Creates the collector. No supplier may block.
     *
     * @param localState builds the state that this node reports to the others
     * @param localServing supplies the facts that only the leader knows, while this node's mfsmaster serves
     * @param replyWaitMicros supplies the recent mean time for which that mfsmaster has held a reply
     */
    public StatusCollector(
            ClusterState cluster,
            ProblemRegistry registry,
            PauseTracker pauses,
            Supplier<ReportedState> localState,
            Supplier<Optional<Serving>> localServing,
            Supplier<Optional<Long>> replyWaitMicros) {
        this.members = cluster.members();
        this.peers = cluster.peers();
        this.health = cluster.health();
        this.localState = localState;
        this.localServing = localServing;
        this.replyWaitMicros = replyWaitMicros;
        this.view = cluster.view();
        this.history = cluster.history();
        this.pauses = pauses;
        this.registry = registry;
    }

    /** Returns the current status. Waits briefly for the reports that are being fetched. */
    public Status collect() {
        awaitReports();
        Coordinator.View current = view.get();
        ReportedState state = localState.get();
        PeerStatus local = state.status();
        List<NodeStatus> nodes = new ArrayList<>();
        Optional<Position> leaderPosition = leaderPosition(local);
        for (Node node : members.cluster().nodes()) {
            nodes.add(
                    node.equals(members.cluster().self())
                            ? describe(node, state, true, Optional.empty(), Optional.empty(), leaderPosition)
                            : describePeer(node, leaderPosition));
        }
        Optional<String> leader = leader(nodes);
        Optional<String> virtualIpHolder = virtualIpHolder(local);
        Optional<PauseStatus> pause = pauses.status(health.reports());
        Optional<SynchronousStatus> synchronous = synchronous(leader);
        Optional<NoLeader> noLeader = leader.isPresent()
                ? Optional.empty()
                : dissolution(state).or(() -> Optional.of(ProblemCollector.noLeader(members.cluster(), nodes, pause)));
        List<Problem> detected = detectedProblems(nodes);
        List<Problem> found = withConclusions(detected, nodes, pause, leader.flatMap(_ -> synchronous));
        if (found.stream().anyMatch(StatusCollector::explainsSilence)) {
            nodes.replaceAll(
                    node -> node.role() == Role.LEADER ? node.without(ProblemId.VIRTUAL_IP_UNREACHABLE) : node);
            found = withConclusions(detected, nodes, pause, leader.flatMap(_ -> synchronous));
        }
        var status = new Status(
                members.cluster().self().name(),
                leader,
                noLeader.map(NoLeader::reason),
                noLeader.map(NoLeader::id),
                Math.max(current.leaderEpoch(), current.voterState().accepted().epoch()),
                local.leaseMillis(),
                members.config()
                        .virtualIp()
                        .map(_ -> VirtualIpConfig.format(members.config().virtualIps())),
                virtualIpHolder,
                nodes,
                history.last(),
                found,
                pause,
                synchronous,
                leader.flatMap(this::recovery),
                Optional.empty(),
                leader.flatMap(this::serving).map(Serving::fileSystem));
        return ruleFor(status.withLastBackup(lastBackup())).withRedundancy();
    }

    /** A backup still counts when its node has become unreachable. */
    private Optional<BackupStatus> lastBackup() {
        return members.cluster().nodes().stream()
                .flatMap(node -> health.reports().latest(node.name()).flatMap(NodeReport::backup).stream())
                .max(Comparator.comparing(BackupStatus::at));
    }

    private void awaitReports() {
        try {
            health.reports().awaitFetches();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // The status then uses the reports that have arrived.
        }
    }

    /**
     * Returns a {@link RiskRule} for the current status. The rule predicts what the cluster would lose through a
     * planned change, such as the restart of a node.
     */
    public RiskRule risks() {
        return ruleFor(collect());
    }

    private RiskRule ruleFor(Status status) {
        return new RiskRule(
                status,
                members.cluster().isExternal(),
                members.config().synchronous() == SynchronousStandbys.Mode.STRICT);
    }

    /**
     * Returns the dissolution of the cluster by {@code mfsha leave --master} as the reason why there is no leader, if
     * any node reports it. The last heartbeats of unreachable nodes count too, because the other candidates may have
     * left already.
     */
    private Optional<NoLeader> dissolution(ReportedState local) {
        Stream<ReportedState> others = members.cluster().peers().stream()
                .flatMap(peer -> peers.of(new NodeId(peer.name())).map(seen -> stateOf(peer, seen)).stream());
        return Stream.concat(Stream.of(local), others)
                .filter(state -> state.status().notReadyId().equals(RecordJson.label(Reason.DISSOLVED)))
                .map(state -> new NoLeader(NoLeaderId.DISSOLVED, state.notReadyReason()))
                .findFirst();
    }

    /** Combines a peer's heartbeat with the reason in its report, provided that both refer to the same condition. */
    private ReportedState stateOf(Node peer, LastSeen seen) {
        String id = seen.status().notReadyId();
        String reason = health.reports()
                .latest(peer.name())
                .flatMap(NodeReport::notReady)
                .filter(notReady -> notReady.id().equals(id))
                .map(NodeReport.NotReady::message)
                .orElse(
                        id.isEmpty()
                                ? ""
                                : "the reason is unknown here, and `mfsha status` on " + peer.name() + " shows it");
        return new ReportedState(seen.status(), reason);
    }

    /**
     * Returns whether a problem explains why a standby gets no reply from the leader. The standby reports a network
     * fault in any case, because it cannot know about other causes, such as a hung mfsmaster.
     */
    private static boolean explainsSilence(Problem problem) {
        return problem.id() == ProblemId.LEADER_PROBE_BLOCKED
                || (problem.id().impact() == Impact.OUTAGE && !NETWORK_SYMPTOMS.contains(problem.id()));
    }

    /** Returns the facts that only the leader knows; empty if its report is missing or old. */
    private Optional<Serving> serving(String leader) {
        return isSelf(leader)
                ? localServing.get()
                : health.reports().current(leader, true, BootClock.nanos()).flatMap(NodeReport::serving);
    }

    /** Returns the state of the leader's recovery. Its end is shown only together with the record of its takeover. */
    private Optional<RecoveryStatus> recovery(String leader) {
        long recordedEpoch = history.last().map(TakeoverRecord::epoch).orElse(0L);
        return serving(leader)
                .filter(serving -> isSelf(leader) || serving.recovery().active() || serving.epoch() == recordedEpoch)
                .map(Serving::recovery);
    }

    /**
     * Returns the state of synchronous replication. The leader is authoritative and sends it to all nodes ten times a
     * second.
     */
    private Optional<SynchronousStatus> synchronous(Optional<String> leader) {
        List<String> standbys = view.synchronousNodes().stream()
                .map(NodeId::name)
                .filter(name -> !leader.equals(Optional.of(name)))
                .toList();
        if (standbys.isEmpty() && mode(leader) == SynchronousStandbys.Mode.OFF) {
            return Optional.empty();
        }
        return Optional.of(new SynchronousStatus(
                standbys,
                view.synchronousSince(),
                replyWaitMicros.get(),
                view.protection().fallbacks(),
                view.protection().unprotected().toMillis(),
                leader.flatMap(this::modeOf).map(SynchronousStandbys.Mode.STRICT::equals)));
    }

    /**
     * Returns the leader's {@code SYNCHRONOUS} setting. It differs from this node's if the operator has changed and
     * reloaded it only on the leader.
     */
    private SynchronousStandbys.Mode mode(Optional<String> leader) {
        return leader.flatMap(this::modeOf).orElse(members.config().synchronous());
    }

    private Optional<SynchronousStandbys.Mode> modeOf(String node) {
        return isSelf(node)
                ? Optional.of(members.config().synchronous())
                : Optional.ofNullable(health.settings().get(node)).flatMap(SharedSettings::synchronousIn);
    }

    /**
     * Returns the leader with the highest epoch. A failed leader's last heartbeat stays valid for two seconds, so two
     * nodes can appear as the leader.
     */
    static Optional<String> leader(List<NodeStatus> nodes) {
        return nodes.stream()
                .filter(node -> node.role() == Role.LEADER)
                .max(Comparator.comparingLong(NodeStatus::epoch))
                .map(NodeStatus::name);
    }

    /** Lists each problem once. For a moment after a takeover, the former leader reports the same as the new one. */
    private List<Problem> detectedProblems(List<NodeStatus> nodes) {
        String self = members.cluster().self().name();
        Stream<Problem> ofPeers = nodes.stream()
                .filter(node -> node.reachable() && !isSelf(node.name()))
                .flatMap(peer -> reportedBy(peer).stream());
        return Stream.concat(ofPeers, newsIn(self, registry.list()).stream())
                .distinct()
                .toList();
    }

    /** Adds the problems that follow from the state of the whole cluster. */
    private List<Problem> withConclusions(
            List<Problem> detected,
            List<NodeStatus> nodes,
            Optional<PauseStatus> pause,
            Optional<SynchronousStatus> synchronous) {
        List<Problem> all = new ArrayList<>(ProblemCollector.ofNodes(nodes, agentPort()));
        all.addAll(detected);
        lastBackup().flatMap(backup -> backup.overdue(Instant.now())).ifPresent(all::add);
        boolean noSynchronousStandby =
                synchronous.filter(status -> status.standbys().isEmpty()).isPresent();
        if (noSynchronousStandby && pause.isEmpty()) { // Synchronous replication is not guaranteed during a pause.
            all.add(ProblemCollector.withoutSynchronousStandby(mode(leader(nodes)), agentPort()));
        }
        if (all.stream().noneMatch(StatusCollector::explainsSilence)) {
            pause.ifPresent(current -> all.addAll(silenceOf(current.leader(), nodes)));
        }
        return all;
    }

    /**
     * Returns a problem for each node that has reported that the virtual IP does not reply. This applies during
     * {@code mfsha pause}, while the leader's agent is unreachable. These reports would otherwise not be listed,
     * because the status shows no degradations for an unreachable node.
     */
    private List<Problem> silenceOf(String leader, List<NodeStatus> nodes) {
        if (nodes.stream().anyMatch(node -> node.name().equals(leader) && node.reachable())) {
            return List.of();
        }
        return health.degradationsOf(leader).stream()
                .filter(found -> found.id() == ProblemId.VIRTUAL_IP_UNREACHABLE)
                .map(found -> found.withRemedy(
                        "check the host and the firewall of " + leader + ". A restart of its agent ends the pause"))
                .toList();
    }

    private int agentPort() {
        return members.cluster().agentPort();
    }

    private boolean isSelf(String node) {
        return node.equals(members.cluster().self().name());
    }

    /** Returns the problems in the report of a reachable peer, or the problem that its report is missing. */
    private List<Problem> reportedBy(NodeStatus node) {
        String name = node.name();
        Optional<NodeReport> report = health.reports().current(name, node.role() == Role.LEADER, BootClock.nanos());
        if (report.isEmpty()) {
            return List.of(health.reports().missing(name, agentPort()));
        }
        return newsIn(name, report.get().problems());
    }

    private List<Problem> newsIn(String reporter, List<Problem> detected) {
        List<Problem> news =
                detected.stream().filter(found -> isNews(reporter, found)).toList();
        return ProblemCollector.withBlockedMessages(reporter, news, agentPort());
    }

    /**
     * Returns whether a detected problem is missing from the states of the nodes, which already show each degradation
     * and each node that is unreachable from here.
     */
    private boolean isNews(String reporter, Problem found) {
        return found.id() == ProblemId.NODE_UNREACHABLE
                ? Stream.of(reporter, found.subject())
                        .allMatch(node -> isSelf(node) || peers.isSteadilyReachable(new NodeId(node)))
                : found.id().scope() != Scope.DEGRADATION;
    }

    private NodeStatus describePeer(Node node, Optional<Position> leaderPosition) {
        Optional<LastSeen> lastSeen = peers.of(new NodeId(node.name()));
        if (lastSeen.isEmpty()) {
            return new NodeStatus(
                    node.name(),
                    node.kind().label(),
                    Role.UNREACHABLE,
                    false,
                    false,
                    Optional.of("no heartbeat received since this agent started"),
                    0,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    List.of(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());
        }
        LastSeen entry = lastSeen.get();
        return describe(
                node,
                stateOf(node, entry),
                entry.isReachable(),
                Optional.of(entry.ageMillis()),
                Optional.of(entry.skewMillis()),
                leaderPosition);
    }

    private NodeStatus describe(
            Node node,
            ReportedState state,
            boolean reachable,
            Optional<Long> ageMillis,
            Optional<Long> skewMillis,
            Optional<Position> leaderPosition) {
        PeerStatus status = state.status();
        boolean hasReplica = node.kind().hasReplica();
        boolean isLeader = status.role() == Role.LEADER;
        boolean hot = reachable && status.hot();
        String reason =
                reachable ? state.notReadyReason() : "no heartbeat received for " + ageMillis.orElse(0L) / 1_000 + " s";
        return new NodeStatus(
                node.name(),
                node.kind().label(),
                reachable ? status.role() : Role.UNREACHABLE,
                reachable,
                hot,
                hasReplica && !hot && !isLeader && !reason.isEmpty() ? Optional.of(reason) : Optional.empty(),
                status.epoch(),
                hasReplica && status.metadataId() != 0 ? Optional.of(status.position()) : Optional.empty(),
                reachable && hasReplica && status.metadataId() != 0
                        ? leaderPosition.map(at ->
                                Math.max(0, at.version() - status.position().version()) + status.unreplayed())
                        : Optional.empty(),
                MooseVersion.parse(status.masterVersion()).map(MooseVersion::toString),
                ageMillis,
                skewMillis,
                reachable ? health.degradationsOf(node.name()) : List.of(),
                Optional.of(status.notReadyId()).filter(id -> reachable && !hot && !isLeader && !id.isEmpty()),
                MasterRelease.parse(status.masterVersion()).flatMap(MasterRelease::format),
                peers.of(new NodeId(node.name())).map(LastSeen::settingsMatch));
    }

    private Optional<Position> leaderPosition(PeerStatus local) {
        return local.role() == Role.LEADER ? Optional.of(local.position()) : peers.leaderPosition();
    }

    private Optional<String> virtualIpHolder(PeerStatus local) {
        if (local.holdsVirtualIp()) {
            return Optional.of(members.cluster().self().name());
        }
        return members.cluster().peers().stream()
                .filter(peer -> peers.of(new NodeId(peer.name()))
                        .filter(LastSeen::isReachable)
                        .filter(entry -> entry.status().holdsVirtualIp())
                        .isPresent())
                .map(Node::name)
                .findFirst();
    }
}

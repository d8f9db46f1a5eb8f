package org.mfsha.agent.daemon;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.History;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PauseBoard;
import org.mfsha.agent.cluster.PeerBoard;
import org.mfsha.agent.cluster.PeerBoard.Heard;
import org.mfsha.agent.cluster.Role;
import org.mfsha.agent.cluster.ViewBoard;
import org.mfsha.agent.config.AddressConfig;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.NodeKind;
import org.mfsha.agent.peer.PeerStatus;
import org.mfsha.agent.status.NodeStatus;
import org.mfsha.agent.status.PauseStatus;
import org.mfsha.agent.status.RecoveryStatus;
import org.mfsha.agent.status.Status;
import org.mfsha.agent.status.SynchronousStatus;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.moosefs.wire.MooseVersion;

/** The whole cluster as this node sees it, for people and programs. Thread-safe. */
final class StatusBoard {
    private static final String UNREACHABLE = "unreachable";

    private final Members members;
    private final PeerBoard peers;
    private final HealthTable health;
    private final Heartbeat heartbeat;
    private final ViewBoard view;
    private final Problems problems;
    private final History history;
    private final PauseBoard pauses;
    private final Supplier<List<String>> ownProblems;
    private final Supplier<Optional<Long>> waitMicros;
    private final Function<String, Optional<RecoveryStatus>> recovery;

    /**
     * @param ownProblems what the parts of this agent want somebody to look at
     * @param waitMicros how long clients of this node wait for standbys
     * @param recovery returns the state of a leader's recovery, given the leader's name
     */
    StatusBoard(
            Cluster cluster,
            Heartbeat heartbeat,
            PauseBoard pauses,
            Supplier<List<String>> ownProblems,
            Supplier<Optional<Long>> waitMicros,
            Function<String, Optional<RecoveryStatus>> recovery) {
        this.members = cluster.members();
        this.peers = cluster.peers();
        this.health = cluster.health();
        this.heartbeat = heartbeat;
        this.view = cluster.view();
        this.problems = new Problems(members::config, cluster.network()::health, Path.of("/"));
        this.history = cluster.history();
        this.pauses = pauses;
        this.ownProblems = ownProblems;
        this.waitMicros = waitMicros;
        this.recovery = recovery;
    }

    Status now() {
        Coordinator.View seen = view.get();
        PeerStatus own = heartbeat.now();
        List<NodeStatus> nodes = new ArrayList<>();
        Optional<Position> leaderAt = leaderPosition(own);
        for (Node node : members.cluster().nodes()) {
            nodes.add(
                    node.equals(members.cluster().self())
                            ? describe(node, own, true, Optional.empty(), Optional.empty(), leaderAt)
                            : describePeer(node, leaderAt));
        }
        Optional<String> leader = leader(nodes);
        Optional<String> holder = holder(own);
        Optional<PauseStatus> pause = pauses.status();
        Optional<SynchronousStatus> synchronous = synchronous(leader);
        return new Status(
                members.cluster().self().name(),
                leader,
                leader.isPresent()
                        ? Optional.empty()
                        : Optional.of(Problems.whyNoLeader(members.cluster(), nodes, pause)),
                Math.max(seen.leaderEpoch(), seen.ballot().accepted().epoch()),
                own.leaseMillis(),
                members.config().address().map(AddressConfig::cidr),
                holder,
                nodes,
                history.last(),
                allProblems(nodes, pause, leader.flatMap(_ -> synchronous)),
                pause,
                synchronous,
                leader.flatMap(recovery));
    }

    /** A node that leads knows best, but each hears it ten times a second. */
    private Optional<SynchronousStatus> synchronous(Optional<String> leader) {
        List<String> standbys = view.synchronous().stream()
                .map(NodeId::name)
                .filter(name -> !leader.equals(Optional.of(name)))
                .toList();
        if (standbys.isEmpty() && mode() == SynchronousStandbys.Mode.OFF) {
            return Optional.empty();
        }
        return Optional.of(new SynchronousStatus(standbys, view.synchronousSince(), waitMicros.get()));
    }

    private SynchronousStandbys.Mode mode() {
        return members.config().master().synchronous();
    }

    /** For two seconds a lost leader's last word stands beside that of its successor. */
    static Optional<String> leader(List<NodeStatus> nodes) {
        return nodes.stream()
                .filter(node -> node.role().equals(Role.LEADER.word()))
                .max(Comparator.comparingLong(NodeStatus::epoch))
                .map(NodeStatus::name);
    }

    private List<String> allProblems(
            List<NodeStatus> nodes, Optional<PauseStatus> pause, Optional<SynchronousStatus> synchronous) {
        List<String> dissenters = peers.dissenters().stream().map(NodeId::name).toList();
        List<String> all = new ArrayList<>();
        pause.flatMap(PauseStatus::trouble)
                .ifPresent(trouble -> all.add("paused " + pause.get().untilWhen() + ", and " + trouble));
        all.addAll(problems.list(nodes, dissenters, history.last()));
        boolean isAlone =
                synchronous.filter(known -> known.standbys().isEmpty()).isPresent();
        if (isAlone && pause.isEmpty()) { // In a pause nothing is promised.
            all.add(mode() == SynchronousStandbys.Mode.STRICT ? Status.WAITING : Status.NOT_SYNCHRONOUS);
        }
        health.current().forEach((node, report) -> {
            if (!report.termination().isEmpty()) {
                all.add(node + ": " + report.termination());
            }
        });
        all.addAll(ownProblems.get());
        return all;
    }

    private NodeStatus describePeer(Node node, Optional<Position> leaderAt) {
        Optional<Heard> heard = peers.of(new NodeId(node.name()));
        if (heard.isEmpty()) {
            return new NodeStatus(
                    node.name(),
                    kind(node),
                    UNREACHABLE,
                    false,
                    false,
                    Optional.of("never heard since this agent started"),
                    0,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    List.of());
        }
        Heard word = heard.get();
        return describe(
                node,
                word.status(),
                word.isReachable(),
                Optional.of(word.ageMillis()),
                Optional.of(word.skewMillis()),
                leaderAt);
    }

    private NodeStatus describe(
            Node node,
            PeerStatus status,
            boolean reachable,
            Optional<Long> ageMillis,
            Optional<Long> skewMillis,
            Optional<Position> leaderAt) {
        boolean candidate = node.kind() == NodeKind.CANDIDATE;
        boolean leads = status.role().equals(Role.LEADER.word());
        boolean hot = reachable && status.hot();
        String why = reachable ? status.whyNotHot() : "not heard for " + ageMillis.orElse(0L) / 1_000 + " s";
        return new NodeStatus(
                node.name(),
                kind(node),
                reachable ? status.role() : UNREACHABLE,
                reachable,
                hot,
                candidate && !hot && !leads && !why.isEmpty() ? Optional.of(why) : Optional.empty(),
                status.epoch(),
                candidate && status.metadataId() != 0 ? Optional.of(status.position()) : Optional.empty(),
                candidate && status.metadataId() != 0
                        ? leaderAt.map(at ->
                                Math.max(0, at.version() - status.position().version()))
                        : Optional.empty(),
                MooseVersion.told(status.masterVersion()).map(MooseVersion::toString),
                ageMillis,
                skewMillis,
                reachable ? health.degradationsOf(node.name()) : List.of());
    }

    private Optional<Position> leaderPosition(PeerStatus own) {
        return own.role().equals(Role.LEADER.word()) ? Optional.of(own.position()) : peers.leaderPosition();
    }

    private Optional<String> holder(PeerStatus own) {
        if (own.holdsAddress()) {
            return Optional.of(members.cluster().self().name());
        }
        return members.cluster().peers().stream()
                .filter(peer -> peers.of(new NodeId(peer.name()))
                        .filter(Heard::isReachable)
                        .filter(word -> word.status().holdsAddress())
                        .isPresent())
                .map(Node::name)
                .findFirst();
    }

    private static String kind(Node node) {
        return node.kind() == NodeKind.CANDIDATE ? "candidate" : "witness";
    }
}

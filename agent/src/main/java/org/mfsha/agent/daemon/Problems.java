package org.mfsha.agent.daemon;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.Role;
import org.mfsha.agent.config.Addresses;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.ConfigReader;
import org.mfsha.agent.config.NodeKind;
import org.mfsha.agent.config.Problem;
import org.mfsha.agent.doctor.Check;
import org.mfsha.agent.doctor.EmergencySavesCheck;
import org.mfsha.agent.doctor.Finding;
import org.mfsha.agent.doctor.MasterSettings;
import org.mfsha.agent.doctor.VersionsCheck;
import org.mfsha.agent.security.Rejection;
import org.mfsha.agent.status.NodeStatus;
import org.mfsha.agent.status.PauseStatus;
import org.mfsha.agent.status.Status;
import org.mfsha.agent.status.TakeoverRecord;
import org.mfsha.agent.transport.Stranger;
import org.mfsha.agent.transport.TransportHealth;

/** What somebody should look at, in sentences that say what to do. */
final class Problems {
    private static final long RECENT_NANOS = 60_000_000_000L;
    private static final long LAG_LIMIT_LINES = 10_000;
    /** MooseFS deletes chunks without a file after seven days (UNUSED_DELETE_TIMEOUT, chunks.c, 3.0.117). */
    private static final long LOST_DATA_MILLIS = Duration.ofDays(7).toMillis();

    private final Supplier<Config> running;
    private final Supplier<TransportHealth> transport;
    private final Supplier<List<Problem>> warnings;
    private final Supplier<Check> emergencySaves;

    /** Looks once a minute at most: directories may hold very many files, and this is asked every second. */
    private static final class Lately<T> implements Supplier<T> {
        private final Supplier<T> look;
        private Optional<T> found = Optional.empty();
        private long atNanos;

        Lately(Supplier<T> look) {
            this.look = look;
        }

        @Override
        public synchronized T get() {
            long now = System.nanoTime();
            if (found.isEmpty() || now - atNanos >= RECENT_NANOS) {
                found = Optional.of(look.get());
                atNanos = now;
            }
            return found.get();
        }
    }

    /** @param root of the host's file system */
    Problems(Supplier<Config> running, Supplier<TransportHealth> transport, Path root) {
        this.running = running;
        this.transport = transport;
        this.warnings = new Lately<>(() -> new ConfigReader().lookAgain(running.get()));
        this.emergencySaves = new Lately<>(
                () -> EmergencySavesCheck.of(root, running.get().master().cfg()));
    }

    /** @param dissenters nodes that go by other rules of the election */
    List<String> list(List<NodeStatus> nodes, List<String> dissenters, Optional<TakeoverRecord> lastTakeover) {
        Config config = running.get();
        List<String> problems = new ArrayList<>();
        for (String dissenter : dissenters) {
            problems.add(dissenter + " and this node ignore each other in elections: its CANDIDATES, WITNESSES or"
                    + " LEASE_MILLIS differ; make them the same and restart its agent");
        }
        warnings.get().forEach(warning -> problems.add(warning.toString()));
        if (config.cluster().self().kind() == NodeKind.CANDIDATE) {
            Stream.of(MasterSettings.of(config.master(), config.cluster().self().masterAddress()), emergencySaves.get())
                    .flatMap(check -> check.findings().stream())
                    .map(Finding::sentence)
                    .forEach(problems::add);
        }
        for (NodeStatus node : nodes) {
            ofNode(node, problems);
        }
        VersionsCheck.of(StatusBoard.leader(nodes), nodes, Map.of())
                .nextStep()
                .map(Finding::sentence)
                .ifPresent(problems::add);
        if (nodes.stream().noneMatch(NodeStatus::hot)
                && nodes.stream().anyMatch(node -> node.role().equals(Role.LEADER.word()))) {
            problems.add(Status.NO_STANDBY);
        }
        strangers(transport.get().strangers(), config.cluster()).forEach(problems::add);
        lastTakeover
                .filter(takeover -> takeover.lostCount() > 0
                        && !takeover.complete() // Else nobody was told of them.
                        && System.currentTimeMillis() - takeover.startedAt().toEpochMilli() < LOST_DATA_MILLIS)
                .ifPresent(takeover -> problems.add(takeover.lostCount()
                        + (takeover.lostCount() == 1 ? " change was" : " changes were") + " lost with epoch "
                        + takeover.epoch() + ": `mfsha history --lost " + takeover.epoch() + "` names them"));
        return List.copyOf(problems);
    }

    /** Those of the last minute. */
    static List<String> strangers(List<Stranger> strangers, ClusterConfig cluster) {
        return strangers.stream()
                .filter(stranger -> System.nanoTime() - stranger.lastNanos() < RECENT_NANOS)
                .map(stranger -> {
                    String source = Addresses.text(stranger.source());
                    if (stranger.why() != Rejection.UNDECRYPTABLE) {
                        return source + " is ignored (" + stranger.count()
                                + " messages so far): its agent was started"
                                + " with an old copy of its DATA_PATH, and has forgotten what it promised, or another one"
                                + " has its name. See \"A node with a lost disk\" in /usr/share/doc/mfsha/docs/trouble.md";
                    }
                    return cluster.hasNodeAt(stranger.source())
                            ? "messages from " + source + " do not decrypt (" + stranger.count()
                                    + " so far): copy the cluster's key file to that node"
                            : source + " speaks to this agent without the cluster's key (" + stranger.count()
                                    + " times so far) and is no node: let only nodes reach AGENT_PORT";
                })
                .toList();
    }

    private static void ofNode(NodeStatus node, List<String> problems) {
        if (!node.reachable()) {
            problems.add(
                    node.name() + " is not reachable: `systemctl status mfsha` there tells whether its agent runs; is"
                            + " its network up, and AGENT_PORT open in all firewalls?");
        }
        node.degradations().forEach(found -> problems.add(node.name() + " is degraded: " + found.message()));
        node.whyNotHot()
                .filter(_ -> node.reachable())
                .ifPresent(why -> problems.add(node.name() + " is not hot: " + why));
        if (node.lagLines().orElse(0L) > LAG_LIMIT_LINES) {
            problems.add(node.name() + " is " + node.lagLines().get() + " changes behind the leader");
        }
    }

    private static String maintained(List<NodeStatus> nodes) {
        return nodes.stream()
                .filter(node -> node.role().equals(Role.MAINTENANCE.word()))
                .map(node -> ", and " + node.name() + " is in maintenance: `mfsha maintenance " + node.name()
                        + " off` lets it")
                .collect(Collectors.joining());
    }

    /** What keeps the cluster from having a leader. */
    static String whyNoLeader(ClusterConfig cluster, List<NodeStatus> nodes, Optional<PauseStatus> pause) {
        if (pause.isPresent()) {
            return "paused " + pause.get().untilWhen() + ": nobody takes over before that, or before `mfsha resume`";
        }
        List<String> missing = nodes.stream()
                .filter(node -> !node.reachable())
                .map(NodeStatus::name)
                .toList();
        if (cluster.isExternal()) {
            return nodes.stream().noneMatch(NodeStatus::hot)
                    ? "no node is ready to lead"
                    : "the external elector has promoted no node that is reachable: look at its log, and at `mfsha"
                            + " elector-check` on each node";
        }
        int present = nodes.size() - missing.size();
        if (present < cluster.majority()) {
            return "only " + present + " of " + nodes.size() + " nodes are here, " + cluster.majority()
                    + " are needed; missing: " + String.join(", ", missing);
        }
        boolean firstStart = nodes.stream().allMatch(node -> node.epoch() == 0);
        if (firstStart && !missing.isEmpty()) {
            return "the first start needs every node once; missing: " + String.join(", ", missing);
        }
        if (nodes.stream().noneMatch(NodeStatus::hot)) {
            return "no node is ready to lead" + maintained(nodes);
        }
        return "an election is going on";
    }
}

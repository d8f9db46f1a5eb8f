package org.mfsha.node.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.core.NodeKind;
import org.mfsha.moosefs.placement.HostLoss;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.node.status.Risk.Kind;

/**
 * Predicts what the cluster would lose through the loss of a host, or a planned change such as a restart. It considers
 * the service, the quorum, the possibility of a failover, the second copy of the metadata, and the copies of chunks.
 * The status and all commands use this rule instead of one of their own. Immutable, and performs no I/O.
 *
 * <p>The input is a {@link Status}, so that a command can apply the rule while the agent still runs the previous
 * release, as it does during a package upgrade.
 *
 * @param external whether an external failover manager elects the leader, which needs no quorum
 * @param configuredStrict whether this node's own {@code SYNCHRONOUS} is {@code strict}; see {@link #strict}
 */
public record RiskRule(Status status, boolean external, boolean configuredStrict) {
    /** The roles in which a node's mfsmaster is serving, is about to serve, or may resume serving. */
    private static final Set<Role> ACTIVE_ROLES = Set.of(Role.LEADER, Role.SUSPENDED, Role.DOWN, Role.PREPARING);

    /** The roles of a candidate that may become the leader once it is ready. */
    private static final Set<Role> WAITING_ROLES = Set.of(Role.STANDBY, Role.REBUILDING);

    /** The reasons for a missing leader that an election can end. */
    private static final Set<NoLeaderId> BEFORE_ELECTION =
            Set.of(NoLeaderId.PAUSED, NoLeaderId.NO_NODE_READY, NoLeaderId.ELECTION);

    /**
     * Returns the status with its {@link Redundancy}, and with a problem for a missing standby or vote. The problems
     * are sorted by {@link ProblemOrder}.
     */
    public Status withRedundancy() {
        Layout layout = layout();
        List<Problem> problems = new ArrayList<>(status.problems());
        if (status.leader().isPresent() && !layout.hasStandby(Member::hot)) {
            problems.addFirst(ProblemId.NO_HOT_STANDBY.problem(
                    Problem.CLUSTER,
                    "there is no hot standby: if the leader fails now, no node can take over",
                    "solve the problems of the other candidates, or wait until one has loaded the metadata"));
        }
        if (status.leader().isPresent() && !external && layout.spareVotes() < 1) {
            problems.addFirst(ProblemId.NO_SPARE_VOTE.problem(
                    Problem.CLUSTER,
                    "only " + String.join(", ", layout.voting())
                            + " can vote: if one of them fails now, the file system stops",
                    layout.remedyForVotes()));
        }
        problems = ProblemOrder.causesFirst(problems);
        Redundancy answer = whyNotRedundant(layout, problems)
                .or(() -> chunkRisk(_ -> true))
                .map(reason -> new Redundancy(false, reason))
                .orElse(new Redundancy(true, promise()));
        return status.withRedundancy(answer, problems);
    }

    private Optional<String> whyNotRedundant(Layout layout, List<Problem> problems) {
        List<String> causes = problems.stream()
                .map(Problem::id)
                .filter(id -> id.impact() == Impact.NO_FAILOVER || id.impact() == Impact.OUTAGE)
                .map(RiskRule::inWords)
                .distinct()
                .toList();
        if (status.leader().isEmpty()) {
            return Optional.of("the cluster has no leader");
        }
        if (!causes.isEmpty()) {
            List<String> down = layout.members().stream()
                    .map(Member::node)
                    .filter(node -> !node.reachable())
                    .map(NodeStatus::name)
                    .toList();
            String first = down.isEmpty() ? "" : String.join(" and ", down) + " unreachable, ";
            return Optional.of("cannot lose a host now: " + first + String.join(", ", causes));
        }
        List<String> unknown =
                layout.voting().stream().filter(status::lacksReportOf).toList();
        if (!unknown.isEmpty()) {
            return Optional.of("the state of " + String.join(", ", unknown) + " is unknown");
        }
        if (status.pause().isPresent()) {
            return Optional.of("no node takes over while failover is paused");
        }
        if (!external
                && status.synchronous().isPresent()
                && synchronousStandbys().isEmpty()) {
            return Optional.of("no standby is in sync, so no node would take over from the leader");
        }
        if (strict() && layout.standbys().stream().filter(Member::stores).count() < 2) {
            return Optional.of("the loss of a candidate blocks the clients, because SYNCHRONOUS is strict");
        }
        return status.recovery()
                .filter(recovery -> recovery.phase() == RecoveryStatus.Phase.REGISTRATION)
                .map(_ -> "the chunkservers have not reported all their copies yet");
    }

    private HostLoss hostLoss() {
        return status.fileSystem()
                .flatMap(FileSystemStatus::chunks)
                .map(ChunkCounts::judgement)
                .orElse(HostLoss.UNKNOWN);
    }

    /** Returns the most serious of the selected obstacles, unless the site has chosen it. */
    private Optional<String> chunkRisk(Predicate<HostLoss.Kind> selected) {
        return hostLoss().obstacles().stream()
                .filter(each -> each.kind().answer() != HostLoss.Answer.YES && selected.test(each.kind()))
                .map(HostLoss.Obstacle::reason)
                .findFirst();
    }

    private String promise() {
        return hostLoss().obstacles().stream()
                .map(HostLoss.Obstacle::reason)
                .reduce((first, second) -> first + " and " + second)
                .map(exceptions -> "failover is ready, but " + exceptions)
                .orElse("the cluster can lose any one host");
    }

    private List<Risk> chunkRisksOf(String node, Set<String> hostAddresses) {
        List<Risk> risks = new ArrayList<>();
        for (HostLoss.Obstacle each : hostLoss().forHost(hostAddresses).obstacles()) {
            String message = "files may be unreadable without " + node + ", because " + each.reason();
            switch (each.kind().stop()) {
                case PROCEED -> {}
                case WARN -> risks.add(new Risk(Kind.SINGLE_COPIES, true, message));
                case WAIT -> risks.add(new Risk(Kind.CHUNK_COPIES, true, message));
                case REFUSE -> risks.add(new Risk(Kind.CHUNK_PLACEMENT, true, message));
            }
        }
        return risks;
    }

    private static String inWords(ProblemId id) {
        return switch (id) {
            case CLIENT_PATH -> "clients cannot reach a candidate";
            case ADDRESS_MISSING -> "virtual IP missing";
            case CONFIG_ERROR -> "error in the configuration";
            default -> id.label().replace("virtual-ip", "virtual IP").replace('-', ' ');
        };
    }

    /** Returns what the cluster would lack after a disruption, outages first. Empty if it would lack nothing. */
    public List<Risk> risksOf(Disruption disruption) {
        if (hasProblem(ProblemId.NODE_REMOVED)) {
            return List.of(); // This node has been removed, so the cluster does not depend on it.
        }
        Layout before = layout();
        Layout after = before.after(disruption, status.pause().isEmpty());
        List<Risk> risks = new ArrayList<>();
        masterRisk(disruption, after).ifPresent(message -> risks.add(new Risk(Kind.MASTER, true, message)));
        if (!external && before.spareVotes() >= 0 && after.spareVotes() < 0 && needsQuorum(after)) {
            risks.add(new Risk(Kind.QUORUM, true, after.describeVotes()));
        }
        if (disruption instanceof Disruption.Stop(String node, Set<String> addresses)
                && !addresses.isEmpty()
                && status.leader().isPresent()) {
            risks.addAll(chunkRisksOf(node, addresses));
        }
        boolean serves = after.leader().isPresent() && (external || after.spareVotes() >= 0);
        if (serves) {
            secondCopyRisk(before, after).ifPresent(risks::add);
            failoverRisk(before, after).ifPresent(risks::add);
        }
        return List.copyOf(risks);
    }

    /**
     * Returns what the cluster would lack if a node left it. This is more than for a stop, because the node's metadata
     * is then no longer available, and it may be the last copy.
     *
     * @param plainMasterServes whether an mfsmaster serves at the virtual IP; called only if there is no leader
     */
    public List<Risk> risksOfLeaving(String name, BooleanSupplier plainMasterServes) {
        List<Risk> risks = risksOf(new Disruption.Stop(name));
        boolean mayHaveOnlyCopy = status.leader().isEmpty()
                && !hasProblem(ProblemId.NODE_REMOVED)
                && hasServed()
                && status.nodes().stream()
                        .anyMatch(
                                node -> node.name().equals(name) && isCandidate(node) && node.role() != Role.SUPERSEDED)
                && !plainMasterServes.getAsBoolean();
        if (!mayHaveOnlyCopy || risks.stream().anyMatch(risk -> risk.kind() == Kind.MASTER)) {
            return risks;
        }
        return Stream.concat(Stream.of(lastCopy(name)), risks.stream()).toList();
    }

    /** Returns the risk that a candidate leaves a cluster which has served, while no mfsmaster serves. */
    public static Risk lastCopy(String name) {
        return new Risk(
                Kind.MASTER,
                true,
                "no mfsmaster is serving, and " + name + " may have the last copy of the metadata"
                        + " (`mfsha leave --master --force` would serve it)");
    }

    /**
     * Returns the outage that begins when the leader adopts this node's value of {@code SYNCHRONOUS}. Empty if there is
     * none, or if clients are blocked already.
     */
    public List<Risk> risksOfApplying() {
        boolean serves = status.leader().isPresent() && !hasProblem(ProblemId.CLIENTS_BLOCKED);
        boolean canReplicate = layout().hasStandby(Member::stores)
                && status.leader().filter(status::lacksReportOf).isEmpty();
        if (!configuredStrict || !serves || canReplicate) {
            return List.of();
        }
        String message = status.leader()
                        .filter(status::lacksReportOf)
                        .map(name -> "the state of the leader " + name + " is unknown; without a synchronous standby, ")
                        .orElse("there is no synchronous standby, so ")
                + SynchronousStatus.withoutStandby(true);
        return List.of(new Risk(Kind.STRICT_COPY, true, message));
    }

    /**
     * Returns why the leader's mfsmaster must not be killed for a test, if only the operator can change that. The
     * clause includes the remedy. Empty if there is no such reason; {@link #whyCrashMustWait} has the others.
     */
    public Optional<String> whyCrashIsRefused() {
        if (external) {
            return Optional.of("an external failover manager chooses the leader, so mfsha cannot know whether another"
                    + " node would take over: test the failover with that manager");
        }
        if (status.pause().isPresent()) {
            return Optional.of("no node takes over while failover is paused: run `mfsha resume` first");
        }
        if (strict() && status.nodes().stream().filter(RiskRule::isCandidate).count() < 3) {
            return Optional.of("the new leader would have no standby at first, and then "
                    + SynchronousStatus.withoutStandby(true) + ": set SYNCHRONOUS = on for the test");
        }
        return successors().stream()
                .flatMap(node -> risksOf(new Disruption.Switchover(node.name())).stream())
                .filter(Risk::caused)
                .map(risk -> "afterwards, " + risk.message())
                .findFirst();
    }

    /** Returns why a takeover would be unsafe or slow now, although that may end by itself. Empty if it would not. */
    public Optional<String> whyCrashMustWait() {
        // Chunks that are missing already do not make a takeover less safe.
        Optional<String> notRedundant = whyNotRedundant(
                        layout(), withRedundancy().problems())
                .or(() -> chunkRisk(kind -> kind != HostLoss.Kind.MISSING));
        if (notRedundant.isPresent()) {
            return notRedundant;
        }
        if (status.recovery().filter(RecoveryStatus::active).isPresent()) {
            return Optional.of("the recovery after the last takeover has not finished");
        }
        if (!hasSecondCopy(status.epoch())) {
            return Optional.of("no standby is in sync");
        }
        if (successors().stream().noneMatch(node -> node.degradations().isEmpty())) {
            return Optional.of("every hot standby is degraded");
        }
        return Optional.empty();
    }

    private List<NodeStatus> successors() {
        return otherCandidates().stream().filter(NodeStatus::hot).toList();
    }

    /**
     * Returns whether a candidate other than the leader stores the leader's metadata now. A command that has started
     * an epoch checks this before it reports success.
     *
     * @param epoch the epoch that the command has started
     */
    public boolean hasSecondCopy(long epoch) {
        boolean synchronous = !external && status.synchronous().isPresent();
        if (synchronous) {
            return status.epoch() >= epoch && !synchronousStandbys().isEmpty();
        }
        return otherCandidates().stream()
                .flatMap(node -> node.position().stream())
                .anyMatch(position -> position.epoch() >= epoch);
    }

    /** Returns the reachable candidates other than the leader. Only they can store a second copy of the metadata. */
    public List<NodeStatus> otherCandidates() {
        return status.nodes().stream()
                .filter(node -> isCandidate(node) && node.reachable() && !isLeader(node.name()))
                .toList();
    }

    private Optional<String> masterRisk(Disruption disruption, Layout after) {
        return switch (disruption) {
            case Disruption.Stop(String node, Set<String> _)
            when isLeader(node) ->
                after.leader().isPresent()
                        ? Optional.empty()
                        : Optional.of(node + " is the leader, and no hot standby is available to take over");
            case Disruption.Stop(String node, Set<String> _) -> whyNeeded(node);
            case Disruption.Maintenance(String node) when status.leader().isEmpty() -> whyNeeded(node);
            default -> Optional.empty();
        };
    }

    /** Returns why a node other than the leader may be the next one to serve. */
    private Optional<String> whyNeeded(String name) {
        for (NodeStatus node : status.nodes()) {
            if (node.name().equals(name) && ACTIVE_ROLES.contains(node.role())) {
                return Optional.of(name + " may be about to serve, as its role is "
                        + node.role().label());
            }
            if (node.name().equals(name) && node.hot() && status.leader().isEmpty() && hasServed()) {
                return Optional.of("there is no leader, and " + name + " is a hot standby that may have to take over");
            }
        }
        return Optional.empty();
    }

    /**
     * Returns whether losing the quorum would do harm. It does if there is a leader, or if a candidate could be
     * elected. It does not in a cluster that is still being set up, or is being dissolved.
     */
    private boolean needsQuorum(Layout after) {
        boolean mayElect = hasServed()
                && status.noLeaderId().map(BEFORE_ELECTION::contains).orElse(true);
        boolean hasCandidate = after.members().stream()
                .filter(Member::votes)
                .map(member -> member.node().role())
                .anyMatch(role -> ACTIVE_ROLES.contains(role) || WAITING_ROLES.contains(role));
        return status.leader().isPresent() || (mayElect && hasCandidate);
    }

    private Optional<Risk> secondCopyRisk(Layout before, Layout after) {
        if (after.hasStandby(Member::stores)) {
            return Optional.empty();
        }
        return Optional.of(new Risk(
                strict() ? Kind.STRICT_COPY : Kind.SECOND_COPY,
                before.hasStandby(Member::stores),
                SynchronousStatus.withoutStandby(strict())));
    }

    private Optional<Risk> failoverRisk(Layout before, Layout after) {
        boolean lacksStandby = !after.hasStandby(Member::hot);
        boolean lacksVotes = !external && after.spareVotes() < 1;
        if (!lacksStandby && !lacksVotes) {
            return Optional.empty();
        }
        boolean caused = (lacksStandby && before.hasStandby(Member::hot)) || (lacksVotes && before.spareVotes() >= 1);
        String detail = lacksStandby ? after.describeVersionGap() : " (too few nodes could vote)";
        return Optional.of(new Risk(Kind.FAILOVER, caused, "no node can take over from the leader" + detail));
    }

    private Layout layout() {
        List<Member> members = new ArrayList<>();
        for (NodeStatus node : status.nodes()) {
            if (!node.isRemote()) {
                boolean votes = node.reachable() && node.settingsMatch().orElse(true) && hearsLeader(node);
                boolean hot = votes && node.hot();
                // A hot standby has caught up, so it becomes synchronous within moments.
                members.add(new Member(
                        node, votes, hot, hot || synchronousStandbys().contains(node.name())));
            }
        }
        return new Layout(status.leader(), members);
    }

    /**
     * The heartbeats of a node also arrive if its firewall admits no messages. It then reports epoch 0. So does any
     * node for a moment after its start or during a takeover, so a problem must confirm the cause.
     */
    private boolean hearsLeader(NodeStatus node) {
        boolean isBlocked =
                status.lacksReportOf(node.name()) || status.hasProblem(ProblemId.MESSAGES_BLOCKED, node.name());
        return external || status.leader().isEmpty() || node.epoch() > 0 || !isBlocked;
    }

    private List<String> synchronousStandbys() {
        return status.synchronous().map(SynchronousStatus::standbys).orElse(List.of());
    }

    private boolean hasServed() {
        return status.epoch() > 0;
    }

    private boolean isLeader(String node) {
        return status.leader().equals(Optional.of(node));
    }

    private boolean hasProblem(ProblemId id) {
        return status.problems().stream().anyMatch(problem -> problem.id() == id);
    }

    private static boolean isCandidate(NodeStatus node) {
        return node.kind().equals(NodeKind.CANDIDATE.label());
    }

    /**
     * A candidate or a witness, and what it contributes.
     *
     * @param votes whether it takes part in elections
     * @param hot whether it can take over
     * @param stores whether it stores the leader's changes
     */
    private record Member(NodeStatus node, boolean votes, boolean hot, boolean stores) {
        boolean is(String name) {
            return node.name().equals(name);
        }

        /**
         * Returns whether this node's mfsmaster can load the metadata of the leader's. An unknown version counts as
         * compatible.
         */
        boolean canFollow(Member leader) {
            Optional<MasterRelease> own = node.release();
            Optional<MasterRelease> other = leader.node().release();
            return own.isEmpty() || other.isEmpty() || own.get().canLoadMetadataOf(other.get());
        }
    }

    /** The present or the predicted state of the voters. */
    private record Layout(Optional<String> leader, List<Member> members) {
        Layout after(Disruption disruption, boolean maySwitchOver) {
            return switch (disruption) {
                case Disruption.Stop(String node, Set<String> _) -> {
                    Layout rest = maySwitchOver ? withLeaderOtherThan(node) : this;
                    yield new Layout(rest.leader.filter(name -> !name.equals(node)), rest.members)
                            .changing(node, member -> new Member(member.node(), false, false, false));
                }
                case Disruption.Maintenance(String node) ->
                    withLeaderOtherThan(node)
                            .changing(
                                    node, member -> new Member(member.node(), member.votes(), false, member.stores()));
                case Disruption.Removal(String node) ->
                    new Layout(
                            leader,
                            members.stream().filter(member -> !member.is(node)).toList());
                case Disruption.Switchover(String successor) ->
                    member(successor).map(this::withLeader).orElse(this);
                case Disruption.Rollback _ ->
                    mapping(member -> new Member(member.node(), member.votes(), false, false));
            };
        }

        /**
         * Returns the layout after the node has switched over to a hot standby. Returns this layout if the node is not
         * the leader, or has no successor.
         */
        private Layout withLeaderOtherThan(String node) {
            return leader.equals(Optional.of(node))
                    ? standbys().stream()
                            .filter(Member::hot)
                            .findFirst()
                            .map(this::withLeader)
                            .orElse(this)
                    : this;
        }

        private Layout withLeader(Member successor) {
            Layout changed = mapping(member -> {
                boolean led = leader.filter(member::is).isPresent();
                boolean hot = (led || member.hot()) && member.canFollow(successor);
                return new Member(member.node(), member.votes(), hot, led || member.stores());
            });
            return new Layout(Optional.of(successor.node().name()), changed.members);
        }

        private Layout changing(String node, UnaryOperator<Member> change) {
            return mapping(member -> member.is(node) ? change.apply(member) : member);
        }

        private Layout mapping(UnaryOperator<Member> change) {
            return new Layout(leader, members.stream().map(change).toList());
        }

        private Optional<Member> member(String name) {
            return members.stream().filter(member -> member.is(name)).findFirst();
        }

        private List<Member> standbys() {
            return members.stream()
                    .filter(member -> leader.filter(member::is).isEmpty())
                    .toList();
        }

        boolean hasStandby(Predicate<Member> condition) {
            return standbys().stream().anyMatch(condition);
        }

        private List<String> voting() {
            return members.stream()
                    .filter(Member::votes)
                    .map(member -> member.node().name())
                    .toList();
        }

        private int quorum() {
            return members.size() / 2 + 1;
        }

        /** Returns how many more nodes may fail; negative if there is no quorum. */
        int spareVotes() {
            return voting().size() - quorum();
        }

        String remedyForVotes() {
            if (members.stream().anyMatch(member -> !member.node().reachable())) {
                return "bring back the other nodes";
            }
            String ignored = names(member -> !member.node().settingsMatch().orElse(true));
            if (!ignored.isEmpty()) {
                return "make the election settings of this node and of " + ignored + " identical";
            }
            String withoutLeader = names(member -> !member.votes());
            return withoutLeader.isEmpty()
                    ? "add a node with `mfsha member add`"
                    : "if this persists, run `mfsha status` on " + withoutLeader
                            + " to see why no leader is known there";
        }

        private String names(Predicate<Member> condition) {
            return members.stream()
                    .filter(condition)
                    .map(member -> member.node().name())
                    .collect(Collectors.joining(", "));
        }

        String describeVotes() {
            return "the quorum would be lost: only " + String.join(", ", voting()) + " of the " + members.size()
                    + " nodes could vote, but a quorum requires " + quorum();
        }

        /** Returns the remedy if a running standby is too old for the leader, and otherwise an empty string. */
        String describeVersionGap() {
            Optional<Member> serving = leader.flatMap(this::member);
            for (Member standby : standbys()) {
                if (serving.isPresent() && standby.votes() && !standby.canFollow(serving.get())) {
                    return " until MooseFS "
                            + serving.get().node().moosefsVersion().orElseThrow() + " is installed on "
                            + standby.node().name();
                }
            }
            return "";
        }
    }

    /**
     * Returns whether clients wait without a synchronous standby. The leader's setting decides that. While it is
     * unknown, this node's setting counts, because all nodes should have the same.
     */
    public boolean strict() {
        return status.synchronous()
                .map(sync -> sync.strict().orElse(configuredStrict))
                .orElse(false);
    }
}

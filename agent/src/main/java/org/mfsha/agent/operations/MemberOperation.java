package org.mfsha.agent.operations;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PeerFilter;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.VoterTable;
import org.mfsha.agent.network.messages.PeerCodec;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.linux.BootClock;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.status.Disruption;
import org.mfsha.node.status.Risk;
import org.mfsha.node.status.RiskRule;
import org.mfsha.node.status.Role;
import org.mfsha.node.storage.PeerIncarnations;

/**
 * Implements {@code mfsha member}. It is executed on the leader, which commits the new membership with an epoch bump.
 * It is safe to retry after a failure: a retry either finds the change already made or makes it.
 */
public final class MemberOperation implements RoutedOperation<Api.MemberChange, Outcome> {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RESEND_INTERVAL = Duration.ofMillis(100);
    private static final String REJOIN =
            "check its clock and run `mfsha leave` and `mfsha join` on its host, or give it a new name";

    private final Members members;
    private final PeerFilter peerFilter;
    private final Supplier<RiskRule> rule;
    private final PeerTable nonMembers;
    private final CoreClient core;
    private final VoterTable voterTable;
    private final PeerIncarnations incarnations;
    private final BiConsumer<NodeId, Message> send;

    /** @param nonMembers the nodes that send heartbeats but are not cluster members */
    public MemberOperation(
            Members members,
            PeerFilter peerFilter,
            Supplier<RiskRule> rule,
            PeerTable nonMembers,
            CoreClient core,
            VoterTable voterTable,
            PeerIncarnations incarnations,
            BiConsumer<NodeId, Message> send) {
        this.members = members;
        this.peerFilter = peerFilter;
        this.rule = rule;
        this.nonMembers = nonMembers;
        this.core = core;
        this.voterTable = voterTable;
        this.incarnations = incarnations;
        this.send = send;
    }

    @Override
    public NodeId targetNode(Api.MemberChange request) throws OperationException {
        if (members.cluster().isExternal()) {
            throw new OperationException("the membership cannot be changed online with ELECTION = external: stop all "
                    + "agents, change CANDIDATES on every node, then start the agents");
        }
        return core.view()
                .leader()
                .orElseThrow(() -> new OperationException("there is no leader, and only a leader can change the "
                        + "membership: see `mfsha status` for the reason"));
    }

    @Override
    public Outcome run(Api.MemberChange request, Caller caller) throws OperationException {
        return Outcome.of(
                switch (request) {
                    case Api.AddMember add -> addOrUpdate(node(add), add.dryRun(), caller::progress);
                    case Api.PreferMember(String name, boolean dryRun) ->
                        prefer(member(name), dryRun, caller::progress);
                    case Api.RemoveMember(String name, boolean dryRun) ->
                        remove(member(name), dryRun, caller::progress);
                });
    }

    private Node member(String name) throws OperationException {
        return members.cluster()
                .node(name)
                .orElseThrow(() -> new OperationException(
                        "unknown node " + name + "; the cluster nodes are " + names(nodes().stream())));
    }

    private String prefer(Node node, boolean dryRun, Consumer<String> progress) throws OperationException {
        if (node.kind() != NodeKind.CANDIDATE) {
            throw new OperationException(node.name() + " is not a candidate; the candidates are "
                    + names(members.cluster().candidates().stream()));
        }
        List<Node> after =
                Stream.concat(Stream.of(node), nodes().stream()).distinct().toList();
        requireSpaceForMembers(toMemberSet(after)); // The order can change the compressed length.
        return changeMembership(after, node.name(), "the preferred candidate", dryRun, progress);
    }

    private String addOrUpdate(Node node, boolean dryRun, Consumer<String> progress) throws OperationException {
        String name = node.name();
        Optional<Node> existing = members.cluster().node(name);
        if (existing.isPresent()) {
            if (voterTable.isLost(existing.get())) {
                throw new OperationException(
                        name + " has lost its voter state: run `mfsha member remove " + name + "` first");
            }
            if (existing.get().equals(node)) {
                return name + " is already a member of the cluster: " + names(nodes().stream());
            }
            boolean samePrimaryAddress =
                    existing.get().addresses().primary().equals(node.addresses().primary());
            if (samePrimaryAddress && existing.get().kind() == node.kind()) {
                return changeAddresses(existing.get(), node, dryRun, progress);
            }
            if (samePrimaryAddress && existing.get().kind() != NodeKind.CANDIDATE) {
                String kind = existing.get().kind().label();
                throw new OperationException(name + " is a " + kind + " node: to change its addresses, also specify --"
                        + kind + "; to change its kind, remove it first");
            }
            throw new OperationException(name + " is already a member of the cluster, as the "
                    + existing.get().kind().label() + " " + existing.get()
                    + ": remove that node first, or choose another name");
        }
        return add(node, dryRun, progress);
    }

    private static Node node(Api.AddMember request) throws OperationException {
        try {
            return new Node(request.node(), Addresses.parse(request.addresses()), request.kind());
        } catch (IllegalArgumentException e) {
            throw new OperationException(request.node() + ": " + e.getMessage());
        }
    }

    /**
     * Changes a node's additional addresses. Its agent listens on the old addresses until it restarts, so every other
     * node must keep its first link to it.
     */
    private String changeAddresses(Node before, Node node, boolean dryRun, Consumer<String> progress)
            throws OperationException {
        validateAddresses(node);
        for (Node other : nodes()) {
            if (other.addresses().ipv4().isEmpty()
                    && !before.addresses().firstIpv6().equals(node.addresses().firstIpv6())) {
                throw new OperationException(
                        other + " can reach " + before + " only at its first IPv6 address: do not change that address");
            }
        }
        List<Node> after = nodes().stream()
                .map(other -> other.name().equals(node.name()) ? node : other)
                .toList();
        requireSpaceInDatagrams(toMemberSet(after));
        return changeMembership(after, node.name(), "at " + node.addresses(), dryRun, progress)
                + (dryRun ? "" : ". Restart its agent with `mfsha step-down --agent-only && systemctl restart mfsha`");
    }

    /** Rejects addresses that would make the configuration invalid, so that no agent could restart. */
    private void validateAddresses(Node node) throws OperationException {
        if (members.config().virtualIpAddresses().stream().anyMatch(node::hasAddress)) {
            throw new OperationException("the virtual IP cannot be used as a node's address");
        }
        for (Node other : nodes()) {
            if (!other.name().equals(node.name())
                    && node.addresses().all().stream().anyMatch(other::hasAddress)) {
                throw new OperationException(other + " already uses that address");
            }
            if (!node.addresses().canReach(other.addresses())) {
                throw new OperationException(node + " would not be able to reach " + other
                        + ": give one of them both an IPv4 and an IPv6 address");
            }
        }
    }

    private String add(Node node, boolean dryRun, Consumer<String> progress) throws OperationException {
        validateAddresses(node);
        SupersededNames.requireUnused(members.config(), node.name());
        requireReady(node);
        List<Node> after = Stream.concat(nodes().stream(), Stream.of(node))
                .sorted(Comparator.comparing(Node::kind))
                .toList();
        requireSpaceInDatagrams(toMemberSet(after));
        String next = node.kind().hasReplica() && !dryRun
                ? "; it is now copying the metadata, and `mfsha status` shows when it is ready"
                : "";
        return changeMembership(after, node.name(), "added", dryRun, progress) + next;
    }

    private void requireReady(Node node) throws OperationException {
        var id = new NodeId(node.name());
        Optional<PeerStatus> status =
                nonMembers.of(id).filter(PeerTable.LastSeen::isReachable).map(PeerTable.LastSeen::status);
        if (status.isEmpty()) {
            String host = Addresses.format(node.addresses().primary());
            throw new OperationException(Outcome.of(
                    "no heartbeat received from " + node
                            + ". Set up that host as a node and start its agent first:\n"
                            + "  mfsha invite --for " + node
                            + (node.kind() == NodeKind.CANDIDATE
                                    ? ""
                                    : " --" + node.kind().label())
                            + " | ssh root@" + host + " mfsha join\n"
                            + "  ssh root@" + host + " systemctl enable --now mfsha\n"
                            + "Then run this command again. If that agent already runs under a reused name, "
                            + REJOIN,
                    new Api.NotAdded(true)));
        }
        long incarnation = nonMembers.of(id).orElseThrow().incarnation();
        if (!incarnations.isNewest(node.name(), incarnation, voterTable.isEstablished(node))) {
            throw new OperationException(
                    node.name() + " could be confused with another disk that had its name: " + REJOIN);
        }
        Role role = status.get().role();
        if (role == Role.SUPERSEDED) {
            throw new OperationException(node.name() + " belongs to a cluster that was superseded: move its DATA_PATH "
                    + "out of the way, and set it up again under a new name");
        }
        NodeKind kind =
                role == Role.WITNESS ? NodeKind.WITNESS : role == Role.REMOTE ? NodeKind.REMOTE : NodeKind.CANDIDATE;
        if (!peerFilter.hasMatchingSettings(node) || kind != node.kind()) {
            throw new OperationException(
                    node.name() + " is running, but its configuration does not match: its mfsha.cfg must list "
                            + names(nodes().stream())
                            + " and itself, in " + ConfigReader.keyListing(node.kind())
                            + ", and have the same LEASE_MILLIS. `mfsha invite --for " + node
                            + "` generates a matching configuration");
        }
        long metadataId = status.get().metadataId();
        long localMetadataId = core.view().localStatus().metadataId();
        if (metadataId != 0 && localMetadataId != 0 && metadataId != localMetadataId) {
            throw new OperationException(node.name()
                    + " holds the metadata of another file system: move its DATA_PATH out of the way first");
        }
    }

    private String remove(Node node, boolean dryRun, Consumer<String> progress) throws OperationException {
        if (node.equals(members.cluster().self())) {
            throw new OperationException(node.name() + " is the leader: run `mfsha switchover` first, then try again");
        }
        List<Node> after = nodes().stream().filter(other -> !other.equals(node)).toList();
        // A removal is permanent, so it is refused if the cluster would lose its quorum, its failover or its second
        // copy.
        List<Risk> lost = rule.get().risksOf(new Disruption.Removal(node.name())).stream()
                .filter(Risk::caused)
                .toList();
        if (!lost.isEmpty()) {
            throw new OperationException("without " + node.name() + ", " + Risk.describe(lost)
                    + ": add another node first, and wait until all nodes are ready");
        }
        // This leader may never have heard from the node, but must remember that its name was in use.
        long first = members.accepted().firstIncarnationOf(new NodeId(node.name()));
        if (!dryRun && incarnations.raise(node.name(), Math.max(1, first))) {
            incarnations.save();
        }
        return changeMembership(after, node.name(), "removed", dryRun, progress)
                + (dryRun ? "" : ". If it will not be added again, run `mfsha leave` on its host");
    }

    private static void requireSpaceForMembers(MemberSet memberSet) throws OperationException {
        if (!PeerCodec.fitsIntoDatagram(memberSet)) {
            throw new OperationException("the node names and addresses exceed the size limit of messages "
                    + "between agents: use a shorter name or fewer addresses");
        }
    }

    private void requireSpaceInDatagrams(MemberSet enlarged) throws OperationException {
        requireSpaceForMembers(enlarged);
        if (!PeerCodec.fitsIntoDatagram(enlarged, core.view().lineage())) {
            throw new OperationException("the names of the nodes and of the removed former leaders exceed the size"
                    + " limit of messages between agents: use the name of a former leader in `mfsha history` again");
        }
    }

    private String changeMembership(
            List<Node> nodes, String name, String change, boolean dryRun, Consumer<String> progress)
            throws OperationException {
        MemberSet memberSet = toMemberSet(nodes);
        int voters = voters(nodes).size();
        int toleratedFailures = voters - (voters / 2 + 1);
        if (!dryRun) {
            progress.accept("proposing the new membership to the nodes");
        }
        String outcome = names(nodes.stream()) + "; " + toleratedFailures + " of " + voters
                + " voters can fail without loss of quorum";
        boolean changedOnline = members.wasChangedOnline();
        if (!changedOnline) { // Commit the current membership first, as the fallback if the change fails.
            propose(toMemberSet(nodes()), dryRun);
        }
        for (Node voter : voters(nodes)) {
            if (!dryRun && members.cluster().node(voter.name()).isEmpty()) {
                propose(memberSet, true); // A change that would be refused must leave the node blank.
                admit(voter);
            }
        }
        if (changedOnline || !dryRun) {
            propose(memberSet, dryRun);
        }
        if (dryRun) {
            return name + " would be " + change + ". The members would be " + outcome
                    + ". Clients would not be affected. Nothing was changed";
        }
        return name + " is now " + change + ". The members are " + outcome;
    }

    /**
     * Has a new voter accept the current epoch before it becomes a member. This distinguishes it from a member that has
     * lost its disk; see {@link org.mfsha.core.election.BlankVoterFilter}.
     */
    private void admit(Node node) throws OperationException {
        long deadline = BootClock.nanos() + TIMEOUT.toNanos();
        while (!voterTable.isEstablished(node)) {
            Coordinator.View view = core.view();
            MemberSet current = view.voterState().memberSet();
            if (BootClock.nanos() - deadline >= 0 || view.leaseUntil().isEmpty() || !isCommitted(view, current)) {
                throw new OperationException(
                        node.name() + " was not added because it has not accepted the leader's epoch: "
                                + "check `mfsha status` and that node's log, then try again");
            }
            send.accept(
                    new NodeId(node.name()),
                    new Message.Accept(view.leaderEpoch(), 1, view.lineage(), view.localStatus(), current));
            core.await(_ -> voterTable.isEstablished(node), RESEND_INTERVAL);
        }
    }

    /**
     * Proposes a membership and waits until it is committed. A dry run only checks whether the core would propose it.
     */
    private void propose(MemberSet memberSet, boolean dryRun) throws OperationException {
        core.await(view -> view.campaignStage().isEmpty(), TIMEOUT); // An epoch bump in progress finishes quickly.
        core.submitOrThrow(new Event.MembershipChangeRequested(memberSet, dryRun), "");
        if (!dryRun && !core.await(view -> isCommitted(view, memberSet), TIMEOUT)) {
            throw new OperationException(
                    "the membership change did not complete because too few nodes responded. Each node "
                            + "uses either the old or the new membership, which is safe; check `mfsha status`, then "
                            + "try again");
        }
    }

    /** Returns whether a quorum of the new members has accepted the epoch that carries the new membership. */
    private static boolean isCommitted(Coordinator.View view, MemberSet memberSet) {
        return view.voterState().memberSet().equals(memberSet)
                && view.leading().isPresent()
                && view.leaderEpoch() == view.voterState().accepted().epoch();
    }

    private MemberSet toMemberSet(List<Node> nodes) {
        return members.toMemberSet(
                nodes, added -> nonMembers.of(added).orElseThrow().incarnation());
    }

    private List<Node> nodes() {
        return members.cluster().nodes();
    }

    private static String names(Stream<Node> nodes) {
        return nodes.map(Node::name).collect(Collectors.joining(", "));
    }

    private static List<Node> voters(List<Node> nodes) {
        return nodes.stream().filter(node -> node.kind().votes()).toList();
    }
}

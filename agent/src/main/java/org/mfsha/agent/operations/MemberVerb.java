package org.mfsha.agent.operations;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.ElectionPeers;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PeerBoard;
import org.mfsha.agent.cluster.Role;
import org.mfsha.agent.config.Addresses;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.NodeKind;
import org.mfsha.agent.control.VerbException;
import org.mfsha.agent.peer.PeerStatus;
import org.mfsha.agent.peer.RosterCodec;
import org.mfsha.core.NodeId;
import org.mfsha.core.Roster;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.protocol.Event;

/**
 * {@code mfsha member}, asked for at any node: the leader has another list of nodes accepted together with its next number. Done
 * again after anything went wrong it finds the change made, or makes it.
 */
public final class MemberVerb implements ClusterVerb {
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final int FEWEST = 3;

    private final Members members;
    private final ElectionPeers rules;
    private final PeerBoard peers;
    private final PeerBoard strangers;
    private final CoreClient core;

    /** @param strangers who is heard and does not belong to the cluster */
    public MemberVerb(Members members, ElectionPeers rules, PeerBoard peers, PeerBoard strangers, CoreClient core) {
        this.members = members;
        this.rules = rules;
        this.peers = peers;
        this.strangers = strangers;
        this.core = core;
    }

    @Override
    public NodeId place(Map<String, Object> arguments) throws VerbException {
        if (members.cluster().isExternal()) {
            throw new VerbException(
                    "another program elects the leader here (ELECTION = external): stop all agents, change"
                            + " CANDIDATES on every node, start them");
        }
        return core.view()
                .leader()
                .orElseThrow(() -> new VerbException(
                        "there is no leader, and only a leader can change the list of nodes: `mfsha status` says"
                                + " what is missing"));
    }

    @Override
    public Object run(Map<String, Object> arguments, Consumer<String> progress) throws VerbException {
        String name = String.valueOf(arguments.get("node"));
        boolean rehearsal = Boolean.TRUE.equals(arguments.get("dryRun"));
        Optional<Node> known = members.cluster().node(name);
        if ("remove".equals(arguments.get("change"))) {
            Node node = known.orElseThrow(
                    () -> new VerbException("there is no node " + name + "; nodes are " + names(nodes().stream())));
            return remove(node, rehearsal, progress);
        }
        Node node = node(name, arguments);
        if (known.isPresent()) {
            if (known.get().equals(node)) {
                return name + " is a node of the cluster already: " + names(nodes().stream());
            }
            boolean stays =
                    known.get().addresses().primary().equals(node.addresses().primary());
            if (stays && known.get().kind() == node.kind()) {
                return changeAddresses(known.get(), node, rehearsal, progress);
            }
            if (stays && known.get().kind() == NodeKind.WITNESS) {
                throw new VerbException(
                        name
                                + " is a witness: to change its addresses say --witness, too; to make a candidate of it remove it first");
            }
            throw new VerbException(name + " is a node of the cluster already, as the "
                    + known.get().kind().name().toLowerCase(java.util.Locale.ROOT) + " " + known.get()
                    + ": remove that one first, or take another name");
        }
        return add(node, rehearsal, progress);
    }

    private static Node node(String name, Map<String, Object> arguments) throws VerbException {
        try {
            return new Node(
                    name,
                    Addresses.parse(String.valueOf(arguments.get("address"))),
                    Boolean.TRUE.equals(arguments.get("witness")) ? NodeKind.WITNESS : NodeKind.CANDIDATE);
        } catch (IllegalArgumentException e) {
            throw new VerbException(name + ": " + e.getMessage());
        }
    }

    /** Its agent listens as before until it is restarted, so each node must keep its first link to it. */
    private String changeAddresses(Node before, Node node, boolean rehearsal, Consumer<String> progress)
            throws VerbException {
        requireAddresses(node);
        for (Node other : nodes()) {
            if (other.addresses().ipv4().isEmpty()
                    && !before.addresses().firstIpv6().equals(node.addresses().firstIpv6())) {
                throw new VerbException(
                        other + " reaches " + before + " at its first IPv6 address only: keep that one");
            }
        }
        List<Node> after = nodes().stream()
                .map(other -> other.name().equals(node.name()) ? node : other)
                .toList();
        return bring(after, node.name(), "at " + node.addresses(), rehearsal, progress)
                + (rehearsal ? "" : ". Restart its agent: mfsha step-down && systemctl restart mfsha");
    }

    /** No agent would start again with a list that breaks these rules. */
    private void requireAddresses(Node node) throws VerbException {
        if (members.config()
                .address()
                .filter(shared -> node.isAt(shared.address()))
                .isPresent()) {
            throw new VerbException("the shared address cannot be a node's own");
        }
        for (Node other : nodes()) {
            if (!other.name().equals(node.name())
                    && node.addresses().all().stream().anyMatch(other::isAt)) {
                throw new VerbException(other + " has that address");
            }
            if (!node.addresses().canReach(other.addresses())) {
                throw new VerbException(
                        node + " could not reach " + other + ": give one of them both an IPv4 and an IPv6 address");
            }
        }
    }

    private String add(Node node, boolean rehearsal, Consumer<String> progress) throws VerbException {
        requireAddresses(node);
        requireReady(node);
        List<Node> after = Stream.concat(nodes().stream(), Stream.of(node))
                .sorted(Comparator.comparing(Node::kind))
                .toList();
        String next = node.kind() == NodeKind.CANDIDATE && !rehearsal
                ? "; it makes itself a copy of the metadata now, `mfsha status` tells when it is hot"
                : "";
        return bring(after, node.name(), "added", rehearsal, progress) + next;
    }

    private void requireReady(Node node) throws VerbException {
        var id = new NodeId(node.name());
        Optional<PeerStatus> status =
                strangers.of(id).filter(PeerBoard.Heard::isReachable).map(PeerBoard.Heard::status);
        if (status.isEmpty()) {
            String host = Addresses.text(node.addresses().primary());
            throw new VerbException(
                    "nothing is heard of " + node + ". Make that host a node and start its agent first:\n"
                            + "  mfsha invite --for " + node + (node.kind() == NodeKind.WITNESS ? " --witness" : "")
                            + " | ssh root@" + host + " mfsha join\n"
                            + "  ssh root@" + host + " systemctl enable --now mfsha\n"
                            + "then ask again");
        }
        boolean witness = status.get().role().equals(Role.WITNESS.word());
        if (!rules.isLikeUs(id) || witness != (node.kind() == NodeKind.WITNESS)) {
            throw new VerbException(node.name() + " runs, but is configured differently: its mfsha.cfg must list "
                    + names(nodes().stream())
                    + " and itself, as a " + (node.kind() == NodeKind.WITNESS ? "witness" : "candidate")
                    + ", and have the same LEASE_MILLIS. `mfsha invite --for " + node
                    + "` writes what fits");
        }
        long metadata = status.get().metadataId();
        long ours = core.view().self().metadataId();
        if (metadata != 0 && ours != 0 && metadata != ours) {
            throw new VerbException(
                    node.name() + " holds the metadata of another file system: move its DATA_PATH away first");
        }
    }

    private String remove(Node node, boolean rehearsal, Consumer<String> progress) throws VerbException {
        if (node.equals(members.cluster().self())) {
            throw new VerbException(node.name() + " leads: `mfsha switchover` first, then ask again");
        }
        List<Node> after = nodes().stream().filter(other -> !other.equals(node)).toList();
        if (isHere(node) && after.size() < FEWEST) { // Without one that is lost nothing gets worse.
            throw new VerbException("only " + names(after.stream()) + " would be left, and none of " + after.size()
                    + " nodes may fail: add another one first");
        }
        boolean hot = isHot(node);
        if (hot && after.stream().noneMatch(this::isHot)) {
            throw new VerbException(node.name()
                    + " is the only hot standby: nobody could take over. Wait until another one is hot, or add one");
        }
        return bring(after, node.name(), "removed", rehearsal, progress)
                + (rehearsal ? "" : ". Stop its agent, if it runs: systemctl disable --now mfsha");
    }

    private boolean isHere(Node node) {
        return peers.of(new NodeId(node.name()))
                .filter(PeerBoard.Heard::isReachable)
                .isPresent();
    }

    private boolean isHot(Node node) {
        return peers.of(new NodeId(node.name()))
                .filter(PeerBoard.Heard::isReachable)
                .filter(heard -> heard.status().hot())
                .isPresent();
    }

    private String bring(List<Node> nodes, String name, String done, boolean rehearsal, Consumer<String> progress)
            throws VerbException {
        Roster roster = Members.roster(nodes);
        if (RosterCodec.size(roster) > RosterCodec.MAX_BYTES) {
            throw new VerbException(
                    "the nodes' names and addresses are too long together for the messages between agents: take a shorter name, or fewer addresses");
        }
        int mayFail = nodes.size() - (nodes.size() / 2 + 1);
        if (!rehearsal) {
            progress.accept("asking the nodes to go by the new list");
        }
        String outcome = names(nodes.stream()) + "; " + mayFail + " of " + nodes.size() + " may fail";
        boolean agreed = members.areAgreed();
        if (!agreed) { // So that everybody knows what to go back to if a change comes to nothing.
            ask(Members.roster(nodes()), rehearsal);
        }
        if (agreed || !rehearsal) {
            ask(roster, rehearsal);
        }
        if (rehearsal) {
            return name + " would be " + done + ". The nodes would be " + outcome
                    + ". Clients would notice nothing. Nothing was done";
        }
        return name + " is " + done + ". The nodes are " + outcome;
    }

    /** Has a list accepted, or only asks whether that would be tried. */
    private void ask(Roster roster, boolean rehearsal) throws VerbException {
        core.await(seen -> seen.bidStage().isEmpty(), LIMIT); // A leader that takes a new number is done in a moment.
        core.require(new Event.MembersRequested(roster, rehearsal), "");
        if (!rehearsal && !core.await(seen -> isDone(seen, roster), LIMIT)) {
            throw new VerbException(
                    "not finished: too few nodes answered. Each goes by the old list or by the new one, which is"
                            + " safe; look at `mfsha status`, then ask again");
        }
    }

    /** A majority of the new nodes has accepted the epoch that brought them. */
    private static boolean isDone(Coordinator.View seen, Roster roster) {
        return seen.ballot().roster().equals(roster)
                && seen.leading().isPresent()
                && seen.leaderEpoch() == seen.ballot().accepted().epoch();
    }

    private List<Node> nodes() {
        return members.cluster().nodes();
    }

    private static String names(Stream<Node> nodes) {
        return nodes.map(Node::name).collect(Collectors.joining(", "));
    }
}

package org.mfsha.agent.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import org.mfsha.agent.network.crypto.DatagramSecurity;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.agent.network.messages.PeerCodec;
import org.mfsha.agent.network.messages.PeerMessage;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.network.transport.DatagramTransport;
import org.mfsha.agent.network.transport.Link;
import org.mfsha.agent.network.transport.Links;
import org.mfsha.agent.network.transport.StreamClient;
import org.mfsha.agent.network.transport.StreamLimits;
import org.mfsha.agent.network.transport.StreamServer;
import org.mfsha.agent.network.transport.TransportHealth;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Message;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Role;

/**
 * Sends messages to the other nodes: unreliable datagrams for election messages and heartbeats, and streams for
 * reports and requests. Thread-safe.
 */
public final class Network implements Requester, AutoCloseable {
    /** Short timeouts, because a takeover should not wait for a node that is down or slow to respond. */
    private static final StreamLimits REQUEST_LIMITS = new StreamLimits(
            Duration.ofMillis(700),
            Duration.ofSeconds(3),
            StreamLimits.DEFAULT.requestTimeout(),
            StreamLimits.DEFAULT.maxConnections(),
            StreamLimits.DEFAULT.maxUnauthenticated());

    /** Allows for a long round trip and a lost packet. No takeover waits for a remote standby. */
    private static final StreamLimits REMOTE_LIMITS = new StreamLimits(
            Duration.ofSeconds(5),
            Duration.ofSeconds(10),
            StreamLimits.DEFAULT.requestTimeout(),
            StreamLimits.DEFAULT.maxConnections(),
            StreamLimits.DEFAULT.maxUnauthenticated());

    private final Members members;
    private final KeyRing keys;
    private final PeerTable nonMembers;
    private final PeerFilter peerFilter;

    private final HealthTable health;
    private final List<InetSocketAddress> listenAddresses;

    /**
     * This candidate's address in the client network; present only if it could keep a quorum through another network.
     */
    private final Optional<Inet4Address> clientNetworkAddress;

    private final DatagramSecurity security;
    private final DatagramTransport transport;
    private final StreamClient streams;
    private final StreamClient remoteStreams;
    private final ReportExchange reports;

    /**
     * Binds the agent's port and starts passing received datagrams to the dispatcher.
     *
     * @param incarnation the incarnation number of this agent process
     */
    public Network(Members members, PeerFilter peerFilter, KeyRing keys, long incarnation, MessageDispatcher dispatcher)
            throws IOException {
        this.members = members;
        this.peerFilter = peerFilter;

        this.health = dispatcher.health();
        this.nonMembers = dispatcher.nonMembers();
        this.keys = keys;
        dispatcher.setKeyListener(keys::setNewestOf);
        Node self = members.cluster().self();
        this.listenAddresses = members.cluster().agentAddresses(self);
        this.clientNetworkAddress =
                listenAddresses.size() > 1 && !members.cluster().isExternal()
                        ? members.config().virtualIp().flatMap(virtualIp -> virtualIp.addressInSubnet(self))
                        : Optional.empty();
        this.security = new DatagramSecurity(keys, self.name(), incarnation, new SecureRandom());
        rejectPredecessors(members.accepted());
        this.transport = new DatagramTransport(listenAddresses, peers(), security, dispatcher);
        this.streams = new StreamClient(self.name(), keys, REQUEST_LIMITS);
        this.remoteStreams = new StreamClient(self.name(), keys, REMOTE_LIMITS);
        this.reports = new ReportExchange(self.name(), health.reports(), this);
        dispatcher.setReportListener(reports::onAnnounced);
    }

    /** Sends an election message from this node's core. */
    public void send(NodeId to, Message message) {
        registerPeers(message);
        send(
                to,
                new PeerMessage.ElectionMessage(
                        peerFilter.settingsHashFor(to, message), health.knownConfigVersion(), message));
    }

    /**
     * Sends a message to all other nodes.
     *
     * @param messageFactory creates the message for each peer, given the settings hash to use for that peer
     */
    public void broadcast(LongFunction<PeerMessage> messageFactory) {
        for (Node node : members.cluster().peers()) {
            var peer = new NodeId(node.name());
            send(peer, messageFactory.apply(peerFilter.settingsHashFor(peer)));
        }
    }

    /**
     * Sends a heartbeat to all other nodes, and to running remote standbys that are not members. Such a node may have
     * missed its removal. It must see that the cluster is alive, or the operator could force a new cluster on it.
     *
     * @param checks sent only to the members
     */
    public void broadcastHeartbeat(PeerStatus status, HealthReport checks) {
        String newestKey = keys.all().getFirst().fingerprint();
        broadcast(hash -> new PeerMessage.Heartbeat(hash, status, newestKey, Optional.of(checks)));
        for (NodeId node : nonMembers.reachableWithRole(Role.REMOTE)) {
            send(
                    node,
                    new PeerMessage.Heartbeat(peerFilter.settingsHashFor(node), status, newestKey, Optional.empty()));
        }
    }

    /** Sends a message that does not depend on the election settings. */
    public void send(NodeId to, PeerMessage message) {
        transport.send(to.name(), PeerCodec.encode(message));
    }

    @Override
    public InputStream transmit(NodeId node, String request, byte[] body) throws IOException {
        return transmit(node, linkTo(node), request, body);
    }

    /** Returns a requester that uses the given link, instead of the best one. */
    public Requester over(Link link) {
        return (node, request, body) -> transmit(node, link, request, body);
    }

    private InputStream transmit(NodeId node, Link link, String request, byte[] body) throws IOException {
        ClusterConfig cluster = members.cluster();
        boolean betweenVoters = cluster.self().kind().votes() && cluster.isVoter(node.name());
        return (betweenVoters ? streams : remoteStreams).request(node.name(), link, request, body);
    }

    /**
     * Returns the link that new connections to a node should use.
     *
     * @throws IOException if the node is not a cluster member, or shares no network with this agent
     */
    public Link linkTo(NodeId node) throws IOException {
        return linksTo(node).best().orElseThrow(() -> new IOException("this agent shares no network with " + node));
    }

    /**
     * Returns all links to a node.
     *
     * @throws IOException if the node is not a cluster member
     */
    public Links linksTo(NodeId node) throws IOException {
        return Optional.ofNullable(transport.links().get(node.name()))
                .orElseThrow(() -> new IOException(node + " is not a member of the cluster"));
    }

    /** Returns the addresses on which this agent listens: those that its node had at startup. */
    public List<InetSocketAddress> listenAddresses() {
        return listenAddresses;
    }

    /**
     * Starts to accept requests from other nodes on each address. The caller must close the returned servers.
     *
     * @param handlers those of all requests but {@link Requests#REPORT}, which this method adds
     */
    public List<StreamServer> serve(RequestHandlers handlers) {
        handlers.add(Requests.REPORT, _ -> reports.own());
        return listenAddresses.stream()
                .map(local -> new StreamServer(
                        local,
                        members.cluster().self().name(),
                        keys,
                        StreamLimits.DEFAULT,
                        source -> members.cluster().hasNodeAt(source),
                        handlers))
                .toList();
    }

    /** Pings each link once. Should be called a few times a second if this node has several addresses. */
    public void ping() {
        transport.ping();
    }

    /**
     * Returns the reason why clients probably cannot reach this node although other nodes can; empty if there is no
     * sign of that.
     */
    public Optional<String> isolationReason() {
        return clientNetworkAddress
                .filter(local ->
                        Links.isCutOff(local, linksToVoters(), members.cluster().quorumSize()))
                .map(local -> "a majority of the nodes is unreachable from " + local.getHostAddress()
                        + " in the client network");
    }

    private List<Links> linksToVoters() {
        return transport.links().entrySet().stream()
                .filter(peer -> members.cluster().isVoter(peer.getKey()))
                .map(Map.Entry::getValue)
                .toList();
    }

    /**
     * Returns the network problems that need the operator's attention. A failed network would otherwise go unnoticed
     * while another one works.
     */
    public List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        ClusterConfig cluster = members.cluster();
        if (!listenAddresses.equals(cluster.agentAddresses(cluster.self()))) {
            problems.add(ProblemId.ADDRESSES_CHANGED.local(
                    "its addresses changed to " + cluster.self() + ", but its agent still listens on the old ones",
                    "run `mfsha step-down --agent-only && systemctl restart mfsha` on that host"));
        }
        if (keys.all().size() > 1) {
            problems.add(ProblemId.KEY_ROTATION_UNFINISHED.local(
                    "the node still accepts the old cluster key", "run `mfsha rotate-key finish`"));
        }
        new TreeMap<>(transport.links()).forEach((name, links) -> {
            for (Link link : links.failed()) {
                problems.add(ProblemId.LINK_FAILED.problem(
                        name,
                        name + " is unreachable at "
                                + Addresses.format(link.remote().getAddress())
                                + " but reachable through another network",
                        "check cables, switches and firewalls between that address and "
                                + Addresses.format(link.local().getAddress())));
            }
        });
        return problems;
    }

    /**
     * Registers the addresses of the members that a message lists. This node may have to exchange messages with them
     * before it has accepted a membership that includes them.
     */
    public void registerPeers(Message message) {
        MemberSet memberSet = switch (message) {
            case Message.Accept accept -> accept.memberSet();
            case Message.Promise promise -> promise.memberSet();
            default -> MemberSet.CONFIGURED;
        };
        int port = members.cluster().agentPort();
        for (MemberSet.Member member : memberSet.members()) {
            transport.registerPeer(
                    member.id().name(), Addresses.parse(member.address()).withPort(port));
        }
        rejectPredecessors(memberSet); // Last, because an invalid address must discard the whole message.
    }

    /** Updates the transport's peers after a membership change. */
    public void updatePeers() {
        transport.setPeers(peers());
    }

    /** The membership need not be committed, because a node is added only after the removal of its predecessor. */
    private void rejectPredecessors(MemberSet memberSet) {
        memberSet.members().forEach(member -> security.rejectBefore(member.id().name(), member.firstIncarnation()));
    }

    private Map<String, List<InetSocketAddress>> peers() {
        ClusterConfig cluster = members.cluster();
        return cluster.peers().stream().collect(Collectors.toMap(Node::name, cluster::agentAddresses));
    }

    /** Returns the cluster keys, which all connections to other nodes use. */
    public KeyRing keys() {
        return keys;
    }

    /** Returns the datagram statistics since this agent started. */
    public TransportHealth health() {
        return transport.health();
    }

    @Override
    public void close() throws IOException {
        streams.close();
        remoteStreams.close();
        transport.close();
    }
}

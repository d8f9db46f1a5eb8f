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
import org.mfsha.agent.config.Addresses;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.peer.PeerCodec;
import org.mfsha.agent.peer.PeerMessage;
import org.mfsha.agent.peer.SpokenVersions;
import org.mfsha.agent.security.ClusterKey;
import org.mfsha.agent.security.DatagramSecurity;
import org.mfsha.agent.transport.DatagramTransport;
import org.mfsha.agent.transport.Link;
import org.mfsha.agent.transport.Links;
import org.mfsha.agent.transport.StreamClient;
import org.mfsha.agent.transport.StreamLimits;
import org.mfsha.agent.transport.TransportHealth;
import org.mfsha.core.NodeId;
import org.mfsha.core.Roster;
import org.mfsha.core.protocol.Message;

/** The way to the other nodes: datagrams for decisions and news, which may be lost, and streams for requests. Thread-safe. */
public final class Network implements AutoCloseable {
    /** Whoever is asked during a takeover is alive and near, or not worth waiting for. */
    private static final StreamLimits ASKING = new StreamLimits(
            Duration.ofMillis(700),
            Duration.ofSeconds(3),
            StreamLimits.DEFAULT.deadline(),
            StreamLimits.DEFAULT.maxConnections(),
            StreamLimits.DEFAULT.maxStrangers());

    private final Members members;
    private final ElectionPeers rules;
    private final SpokenVersions versions;
    private final HealthTable health;
    private final List<InetSocketAddress> listening;

    /** This candidate's address in the clients' network, if it could keep a majority without that network. */
    private final Optional<Inet4Address> amongClients;

    private final DatagramTransport transport;
    private final StreamClient streams;

    /**
     * Binds the agent's port. What arrives goes into the inbox from now on.
     *
     * @param session number of this start
     */
    public Network(Members members, ElectionPeers rules, ClusterKey key, long session, Inbox inbox) throws IOException {
        this.members = members;
        this.rules = rules;
        this.versions = inbox.versions();
        this.health = inbox.health();
        Node self = members.cluster().self();
        this.listening = members.cluster().agentAddresses(self);
        this.amongClients = members.config()
                .address()
                .filter(_ -> listening.size() > 1 && !members.cluster().isExternal())
                .flatMap(shared -> shared.beside(self));
        this.transport = new DatagramTransport(
                listening, peers(), new DatagramSecurity(key, self.name(), session, new SecureRandom()), inbox);
        this.streams = new StreamClient(self.name(), key, ASKING);
    }

    /** Sends a decision of this node's core. */
    public void send(NodeId to, Message message) {
        meet(message);
        send(to, new PeerMessage.Decision(rules.towards(to, message), health.knownConfigVersion(), message));
    }

    /**
     * Sends news to every other node.
     *
     * @param news made for each with the rules of the election that it goes by
     */
    public void broadcast(LongFunction<PeerMessage> news) {
        for (Node node : members.cluster().peers()) {
            var peer = new NodeId(node.name());
            send(peer, news.apply(rules.towards(peer)));
        }
    }

    private void send(NodeId to, PeerMessage message) {
        int version = versions.towards(to, message, System.nanoTime());
        if (PeerCodec.supports(version, message)) {
            transport.send(to.name(), PeerCodec.encode(message, version));
        }
    }

    /**
     * Asks a node for something.
     *
     * @return its answer, to be closed
     * @throws IOException when it does not answer, or says why it cannot
     */
    public InputStream ask(NodeId node, String request, byte[] body) throws IOException {
        return ask(node, linkTo(node), request, body);
    }

    /** The same over a certain link. */
    public InputStream ask(NodeId node, Link link, String request, byte[] body) throws IOException {
        return streams.request(node.name(), link, request, body);
    }

    /**
     * The link that connections to a node should take now.
     *
     * @throws IOException when it is no node of the cluster, or has no network in common with this agent
     */
    public Link linkTo(NodeId node) throws IOException {
        return linksTo(node)
                .best()
                .orElseThrow(() -> new IOException("this agent has no network in common with " + node));
    }

    /**
     * All links to a node.
     *
     * @throws IOException when it is no node of the cluster
     */
    public Links linksTo(NodeId node) throws IOException {
        return Optional.ofNullable(transport.links().get(node.name()))
                .orElseThrow(() -> new IOException(node + " is no node of the cluster"));
    }

    /** Where this agent listens: at the addresses that its node had when it started. */
    public List<InetSocketAddress> listening() {
        return listening;
    }

    /** Tries each link once. To be called a few times a second where this node has several addresses. */
    public void ping() {
        transport.ping();
    }

    /** Why clients would not reach this node though other nodes do; empty when nothing says so. */
    public Optional<String> whyCutOff() {
        return amongClients
                .filter(own -> Links.isCutOff(
                        own, transport.links().values(), members.cluster().majority()))
                .map(own -> "most nodes do not answer " + own.getHostAddress() + " in the clients' network");
    }

    /** What somebody should look at: a network that fails shows nowhere else as long as another one works. */
    public List<String> problems() {
        List<String> problems = new ArrayList<>();
        ClusterConfig cluster = members.cluster();
        if (!listening.equals(cluster.agentAddresses(cluster.self()))) {
            problems.add("this node is " + cluster.self()
                    + " now, and its agent listens as before: mfsha step-down && systemctl restart mfsha");
        }
        new TreeMap<>(transport.links()).forEach((name, links) -> {
            for (Link link : links.failed()) {
                problems.add(name + " does not answer at "
                        + Addresses.text(link.remote().getAddress())
                        + ", only in another network: check cables, switches and packet filters between there and "
                        + Addresses.text(link.local().getAddress()));
            }
        });
        return problems;
    }

    /** Nodes that a message tells of may have to be answered, or asked, before this node has accepted any list with them. */
    public void meet(Message message) {
        Roster roster = switch (message) {
            case Message.Accept accept -> accept.roster();
            case Message.Promise promise -> promise.roster();
            default -> Roster.CONFIGURED;
        };
        int port = members.cluster().agentPort();
        for (Roster.Member member : roster.members()) {
            transport.meet(member.id().name(), Addresses.parse(member.address()).at(port));
        }
    }

    /** The list of nodes has changed. */
    public void reachMembers() {
        transport.reach(peers());
    }

    private Map<String, List<InetSocketAddress>> peers() {
        ClusterConfig cluster = members.cluster();
        return cluster.peers().stream().collect(Collectors.toMap(Node::name, cluster::agentAddresses));
    }

    /** What became of datagrams since this agent started. */
    public TransportHealth health() {
        return transport.health();
    }

    @Override
    public void close() throws IOException {
        streams.close();
        transport.close();
    }
}

package org.mfsha.agent.network.transport;

import static java.util.Objects.requireNonNull;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.mfsha.agent.network.crypto.DatagramSecurity;
import org.mfsha.agent.network.crypto.DecryptResult;
import org.mfsha.agent.network.crypto.DropReason;

/**
 * Sends small encrypted messages between nodes over UDP. Each message is sent over every {@link Link} to its
 * destination and the first copy to arrive is delivered, so the failure of one network causes no delay. {@link #send}
 * never blocks and never throws on network errors. Thread-safe.
 */
public final class DatagramTransport implements AutoCloseable {
    /**
     * The maximum payload size. With the header and the authentication tag, a datagram still fits into an Ethernet
     * frame.
     */
    public static final int MAX_PAYLOAD_BYTES = 1200;

    // Control payloads of the transport itself. Application messages are always longer.
    private static final byte[] HELLO = {};
    private static final byte[] PING = {0};
    private static final byte[] PONG = {1};

    private final List<InetSocketAddress> local;
    private final Map<InetSocketAddress, DatagramPort> ports;
    private final DatagramSecurity security;
    private final Consumer<Received> messageHandler;
    private final Counters counters = new Counters();

    /**
     * The links to nodes that are not current peers: former peers, nodes that have contacted this node, and explicitly
     * registered nodes.
     */
    private final Map<String, Links> nonMembers = new ConcurrentHashMap<>();

    private volatile Map<String, Links> peers = Map.of();
    private volatile Map<InetAddress, Links> peersByAddress = Map.of();

    /**
     * Creates the transport and starts receiving.
     *
     * @param local the addresses on which this node listens
     * @param peers the addresses on which the other nodes listen, by node name
     * @param security the encryption state of this node's current incarnation
     * @param messageHandler called on a receiving thread with one message at a time; must not block
     */
    public DatagramTransport(
            List<InetSocketAddress> local,
            Map<String, List<InetSocketAddress>> peers,
            DatagramSecurity security,
            Consumer<Received> messageHandler) {
        this.local = List.copyOf(local);
        this.security = security;
        this.messageHandler = messageHandler;
        this.ports = local.stream()
                .collect(Collectors.toUnmodifiableMap(
                        address -> address, address -> new DatagramPort(address, this::sendHellos, this::accept)));
        setPeers(peers);
        ports.values().forEach(DatagramPort::start);
    }

    /**
     * Sends a message without any guarantee of delivery. Failures, including an unknown node name, are only counted.
     *
     * @throws IllegalArgumentException if the payload is not 2 to 1200 bytes long
     */
    public void send(String nodeName, byte[] payload) {
        if (payload.length <= PING.length || payload.length > MAX_PAYLOAD_BYTES) {
            throw new IllegalArgumentException("a payload must have 2 to 1200 bytes, not " + payload.length);
        }
        Links links = peers.getOrDefault(nodeName, nonMembers.get(nodeName));
        send(nodeName, payload, links == null ? List.of() : links.all());
    }

    private void send(String nodeName, byte[] payload, List<Link> links) {
        byte[] datagram = security.encrypt(nodeName, payload);
        boolean sent = false;
        for (Link link : links) {
            sent |= requireNonNull(ports.get(link.local())).send(datagram, link.remote());
        }
        (sent ? counters.sent : counters.sendFailures).incrementAndGet();
    }

    private void sendHellos() {
        peers.forEach((name, links) -> send(name, HELLO, links.all()));
    }

    /**
     * Starts a new round of pings on all {@link Links}. Each ping and each reply is encrypted separately, so a replayed
     * datagram cannot make a link appear healthy.
     */
    public void ping() {
        peers.forEach((name, links) -> {
            links.endRound();
            links.all().forEach(link -> send(name, PING, List.of(link)));
        });
    }

    /** Returns the links to the other nodes, by node name. */
    public Map<String, Links> links() {
        return peers;
    }

    /**
     * Replaces the set of peers after a membership change. Messages can still be sent to former peers. Must not be
     * called concurrently.
     */
    public void setPeers(Map<String, List<InetSocketAddress>> nodes) {
        Map<String, Links> byName = new HashMap<>();
        Map<InetAddress, Links> byAddress = new HashMap<>();
        nodes.forEach((name, addresses) -> {
            List<Link> all = Link.between(local, addresses);
            Links links = Optional.ofNullable(peers.get(name))
                    .filter(known -> known.all().equals(all))
                    .orElseGet(() -> new Links(all));
            byName.put(name, links);
            addresses.forEach(address -> byAddress.put(address.getAddress(), links));
        });
        nonMembers.putAll(peers);
        peers = Map.copyOf(byName);
        peersByAddress = Map.copyOf(byAddress);
    }

    /** Registers the addresses of a node that is not, or not yet, a peer, so that messages can be sent to it. */
    public void registerPeer(String nodeName, List<InetSocketAddress> addresses) {
        nonMembers.put(nodeName, new Links(Link.between(local, addresses)));
    }

    /** Returns the statistics since startup and the state of the sockets. */
    public TransportHealth health() {
        return counters.snapshot(ports.values().stream()
                .flatMap(port -> port.socketError().stream())
                .findFirst());
    }

    /** Closes the sockets and waits up to one second for each receiving thread to exit. */
    @Override
    public void close() {
        ports.values().forEach(DatagramPort::close);
    }

    private synchronized void accept(Link link, byte[] datagram, int length) {
        long now = System.nanoTime();
        InetAddress source = link.remote().getAddress();
        Optional<Links> peer = Optional.ofNullable(peersByAddress.get(source));
        switch (security.decrypt(datagram, length, peer.map(_ -> source), now)) {
            case DecryptResult.Message(String sender, long incarnation, byte[] payload) ->
                deliver(link, new Received(sender, incarnation, payload, now));
            case DecryptResult.UnknownIncarnation(String sender) -> {
                nonMembers.put(sender, new Links(List.of(link))); // Agents send from their listening address.
                send(
                        sender,
                        HELLO,
                        peers.getOrDefault(sender, nonMembers.get(sender)).all());
            }
            case DecryptResult.Rejected(var reason) -> {
                boolean isRedundantCopy = reason == DropReason.REPEATED
                        && peer.filter(links -> links.all().size() > 1).isPresent();
                if (!isRedundantCopy) {
                    counters.reject(reason, source, now);
                }
            }
        }
    }

    private void deliver(Link link, Received message) {
        if (message.payload().length > PING.length) {
            counters.received.incrementAndGet();
            messageHandler.accept(message);
        } else if (Arrays.equals(message.payload(), PING)) {
            send(message.sender(), PONG, List.of(link));
        } else if (Arrays.equals(message.payload(), PONG)) {
            Optional.ofNullable(peers.get(message.sender())).ifPresent(links -> links.onPong(link));
        }
    }
}

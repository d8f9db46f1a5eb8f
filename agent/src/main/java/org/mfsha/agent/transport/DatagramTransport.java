package org.mfsha.agent.transport;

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
import org.mfsha.agent.security.DatagramSecurity;
import org.mfsha.agent.security.Opened;
import org.mfsha.agent.security.Rejection;

/**
 * Small sealed messages between nodes over UDP. Each goes over every {@link Link} to its node, and the copy that arrives first counts: a
 * network that fails delays nothing. {@link #send} never blocks and never throws for what the network does. Thread-safe.
 */
public final class DatagramTransport implements AutoCloseable {
    /** Longest payload: with header and tag it still fits an Ethernet frame. */
    public static final int MAX_PAYLOAD_BYTES = 1200;

    // The transport's own payloads; messages are longer.
    private static final byte[] GREETING = {};
    private static final byte[] PING = {0};
    private static final byte[] PONG = {1};

    private final List<InetSocketAddress> local;
    private final Map<InetSocketAddress, DatagramPort> ports;
    private final DatagramSecurity security;
    private final Consumer<Received> inbox;
    private final Counters counters = new Counters();

    /** The way to nodes that were heard, or heard of, and are no peers. */
    private final Map<String, Links> others = new ConcurrentHashMap<>();

    private volatile Map<String, Links> peers = Map.of();
    private volatile Map<InetAddress, Links> peersByAddress = Map.of();

    /**
     * Starts to receive.
     *
     * @param local where this node listens
     * @param peers where the other nodes listen, by name
     * @param security of this start of this node
     * @param inbox hears one message at a time from a receiving thread, and does not wait
     */
    public DatagramTransport(
            List<InetSocketAddress> local,
            Map<String, List<InetSocketAddress>> peers,
            DatagramSecurity security,
            Consumer<Received> inbox) {
        this.local = List.copyOf(local);
        this.security = security;
        this.inbox = inbox;
        this.ports = local.stream()
                .collect(Collectors.toUnmodifiableMap(
                        own -> own, own -> new DatagramPort(own, this::greet, this::accept)));
        reach(peers);
        ports.values().forEach(DatagramPort::start);
    }

    /**
     * Sends a message. Nothing is known about its arrival; a failure is only counted, also where a node's address is not known.
     *
     * @throws IllegalArgumentException unless the payload has 2 to 1200 bytes
     */
    public void send(String nodeName, byte[] payload) {
        if (payload.length <= PING.length || payload.length > MAX_PAYLOAD_BYTES) {
            throw new IllegalArgumentException("a payload has 2 to 1200 bytes, not " + payload.length);
        }
        Links links = peers.getOrDefault(nodeName, others.get(nodeName));
        send(nodeName, payload, links == null ? List.of() : links.all());
    }

    private void send(String nodeName, byte[] payload, List<Link> links) {
        byte[] datagram = security.seal(nodeName, payload);
        boolean sent = false;
        for (Link link : links) {
            sent |= ports.get(link.local()).send(datagram, link.remote());
        }
        (sent ? counters.sent : counters.sendFailures).incrementAndGet();
    }

    private void greet() {
        peers.forEach((name, links) -> send(name, GREETING, links.all()));
    }

    /** Begins a round of {@link Links}. Each ping and each answer is sealed by itself, so no recording makes a link look alive. */
    public void ping() {
        peers.forEach((name, links) -> {
            links.endRound();
            links.all().forEach(link -> send(name, PING, List.of(link)));
        });
    }

    /** The links to the other nodes, by name. */
    public Map<String, Links> links() {
        return peers;
    }

    /** The cluster has other nodes from now on. Those before can still be answered. For one thread at a time. */
    public void reach(Map<String, List<InetSocketAddress>> nodes) {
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
        others.putAll(peers);
        peers = Map.copyOf(byName);
        peersByAddress = Map.copyOf(byAddress);
    }

    /** Where a node listens that is no peer, or not yet. */
    public void meet(String nodeName, List<InetSocketAddress> addresses) {
        others.put(nodeName, new Links(Link.between(local, addresses)));
    }

    /** Counts since the start, and whether all sockets are there. */
    public TransportHealth health() {
        return counters.snapshot(ports.values().stream()
                .flatMap(port -> port.closedBecause().stream())
                .findFirst());
    }

    /** Closes the sockets and waits up to one second for each receiving thread. */
    @Override
    public void close() {
        ports.values().forEach(DatagramPort::close);
    }

    private synchronized void accept(Link link, byte[] datagram, int length) {
        long now = System.nanoTime();
        InetAddress source = link.remote().getAddress();
        Optional<Links> peer = Optional.ofNullable(peersByAddress.get(source));
        switch (security.open(datagram, length, peer.map(_ -> source), now)) {
            case Opened.Message(String sender, long session, byte[] payload) ->
                deliver(link, new Received(sender, session, payload, now));
            case Opened.Unacquainted(String sender) -> {
                others.put(sender, new Links(List.of(link))); // Every agent sends from where it listens.
                send(
                        sender,
                        GREETING,
                        peers.getOrDefault(sender, others.get(sender)).all());
            }
            case Opened.Rejected(var reason) -> {
                boolean isCopy = reason == Rejection.REPEATED
                        && peer.filter(links -> links.all().size() > 1).isPresent();
                if (!isCopy) {
                    counters.reject(reason, source, now);
                }
            }
        }
    }

    private void deliver(Link link, Received message) {
        if (message.payload().length > PING.length) {
            counters.received.incrementAndGet();
            inbox.accept(message);
        } else if (Arrays.equals(message.payload(), PING)) {
            send(message.sender(), PONG, List.of(link));
        } else if (Arrays.equals(message.payload(), PONG)) {
            Optional.ofNullable(peers.get(message.sender())).ifPresent(links -> links.answered(link));
        }
    }
}

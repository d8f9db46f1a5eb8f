package org.mfsha.linux.net;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.linux.NativeSocket;

/**
 * Sends and receives ARP packets on one interface (packet(7)). Requires CAP_NET_RAW. Several threads may announce
 * concurrently, but only one at a time may probe or wait for claims, because each packet is received only once.
 */
public final class ArpSocket implements AutoCloseable {
    private static final int AF_PACKET = 17;
    private static final int SOCK_RAW = 3;
    private static final short ETH_P_ARP = 0x0806;

    private static final int DISCARD_PORT = 9; // RFC 863

    private final String interfaceName;
    private final NativeSocket socket;
    private final byte[] link;
    private final MacAddress mac;

    private ArpSocket(String interfaceName, NativeSocket socket, byte[] link, MacAddress mac) {
        this.interfaceName = interfaceName;
        this.socket = socket;
        this.link = link;
        this.mac = mac;
    }

    /**
     * Opens a socket on an Ethernet interface.
     *
     * @throws IOException if the interface does not exist or has no MAC address, or if the kernel refuses
     */
    public static ArpSocket open(String interfaceName) throws IOException {
        MacAddress mac = InterfaceAddresses.mac(interfaceName)
                .orElseThrow(() ->
                        new IOException(interfaceName + " is missing or is not Ethernet: use an Ethernet interface,"
                                + " or a routed virtual IP with INTERFACE = lo"));
        byte[] link = linkAddress(NetworkInterface.getByName(interfaceName).getIndex());
        NativeSocket socket =
                NativeSocket.open(AF_PACKET, SOCK_RAW, Short.toUnsignedInt(Short.reverseBytes(ETH_P_ARP)));
        try {
            socket.bind(link);
            return new ArpSocket(interfaceName, socket, link, mac);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Broadcasts that this host owns the address, with one gratuitous ARP request and one reply (RFC 5944, 4.6). */
    public void announce(Inet4Address address) throws IOException {
        send(new ArpPacket(ArpPacket.REQUEST, mac, address, ArpPacket.UNSPECIFIED, address));
        send(new ArpPacket(ArpPacket.REPLY, mac, address, ArpPacket.BROADCAST, address));
    }

    /**
     * Announces the address to individual hosts by unicast, because switches and hypervisors may drop broadcasts about
     * an address that is unknown to them. A host that is not in the ARP cache is only resolved, and is notified by the
     * next call. Callers should therefore repeat the call after some tens of milliseconds.
     */
    public void announceTo(Set<Inet4Address> hosts, Inet4Address address) throws IOException {
        Map<Inet4Address, MacAddress> neighbours = ArpCache.on(interfaceName);
        for (Inet4Address host : hosts) {
            MacAddress neighbour = neighbours.get(host);
            if (neighbour == null) {
                triggerArpResolution(host);
            } else {
                send(new ArpPacket(ArpPacket.REQUEST, mac, address, ArpPacket.UNSPECIFIED, address), neighbour);
            }
        }
    }

    /** Sends an empty datagram to the host, which makes the kernel resolve its MAC address. */
    private static void triggerArpResolution(Inet4Address host) {
        try (DatagramSocket udpSocket = new DatagramSocket()) {
            udpSocket.send(new DatagramPacket(new byte[0], 0, host, DISCARD_PORT));
        } catch (IOException _) {
            // The host is unreachable. The next announcement retries it; continue with the other hosts.
        }
    }

    /**
     * Sends an ARP probe, a request without a sender IP address (RFC 5227, 2.1.1). Returns the MAC address of the
     * owner; empty if no other host replied before the timeout.
     */
    public Optional<MacAddress> probe(Inet4Address address, Duration timeout) throws IOException {
        Inet4Address unspecified = (Inet4Address) InetAddress.getByAddress(new byte[4]);
        send(new ArpPacket(ArpPacket.REQUEST, mac, unspecified, ArpPacket.UNSPECIFIED, address));
        return nextClaim(address, timeout).map(ArpClaim::owner);
    }

    /** Waits for an ARP packet in which another machine claims the address; empty if the timeout expires. */
    public Optional<ArpClaim> nextClaim(Inet4Address address, Duration timeout) throws IOException {
        long deadline = System.nanoTime() + timeout.toNanos();
        for (long remaining = timeout.toNanos(); remaining >= 0; remaining = deadline - System.nanoTime()) {
            Optional<ArpPacket> packet =
                    socket.receive(Duration.ofNanos(remaining)).flatMap(ArpPacket::parse);
            if (packet.isPresent()
                    && packet.get().senderIp().equals(address)
                    && !isOwn(packet.get().sender())) {
                return Optional.of(new ArpClaim(address, packet.get().sender()));
            }
        }
        return Optional.empty();
    }

    /** A second card of this host on the same switch receives the probe, and answers it for the host's addresses. */
    private boolean isOwn(MacAddress sender) throws IOException {
        return sender.equals(mac) || InterfaceAddresses.macs().contains(sender);
    }

    private void send(ArpPacket packet) throws IOException {
        send(packet, ArpPacket.BROADCAST);
    }

    private void send(ArpPacket packet, MacAddress destination) throws IOException {
        socket.send(packet.frame(destination), link);
    }

    /** Builds a struct sockaddr_ll (packet(7)). */
    private static byte[] linkAddress(int index) {
        return ByteBuffer.allocate(20)
                .order(ByteOrder.nativeOrder())
                .putShort((short) AF_PACKET)
                .putShort(Short.reverseBytes(ETH_P_ARP))
                .putInt(index)
                .array();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}

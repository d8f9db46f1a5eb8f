package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.Namespace;
import org.mfsha.linux.Network;

/** Tests ARP announcements and probes, and the lookup of interface addresses. */
class AddressDiscoveryIT extends ConnectionFixture {
    private static final Duration TIMEOUT = Duration.ofMillis(TIMEOUT_MILLIS);

    @Test
    void unicastArpUpdatesHostThatDropsBroadcastAnnouncements() throws Exception {
        network.ip(
                network.client(),
                "neigh",
                "replace",
                Network.VIRTUAL_IP,
                "lladdr",
                "02:00:00:00:00:99",
                "nud",
                "reachable",
                "dev",
                "e0");
        Network.run(Network.in(
                        network.client(),
                        List.of(
                                "nft",
                                "add table netdev f; add chain netdev f c { type "
                                        + "filter hook ingress device e0 priority 0; };"
                                        + " add rule netdev f c ether type arp ether daddr ff:ff:ff:ff:ff:ff"
                                        + " arp saddr ip " + Network.VIRTUAL_IP + " drop"))
                .toArray(String[]::new));
        Inet4Address host = (Inet4Address) InetAddress.getByName("10.0.0.2");

        for (int i = 0; i < 100 && clientArpEntry().contains("02:00:00:00:00:99"); i++) {
            onServer(() -> {
                try (ArpSocket arp = ArpSocket.open("e0")) {
                    arp.announce(virtualIp);
                    arp.announceTo(Set.of(host), virtualIp);
                }
                return true;
            });
            Thread.sleep(20);
        }

        String mac = onServer(() -> InterfaceAddresses.mac("e0").orElseThrow().text());
        assertThat(clientArpEntry()).contains(mac);
    }

    /** Returns the client's ARP cache entry for the virtual IP. */
    private String clientArpEntry() throws IOException {
        return network.ip(network.client(), "neigh", "show", Network.VIRTUAL_IP);
    }

    @Test
    void arpAnnouncementIsSeenAsClaimByOtherHostsButNotBySender() throws Exception {
        try (ArpSocket serverArp = onServer(() -> ArpSocket.open("e0"));
                ArpSocket clientArp = Namespace.call(network.client(), () -> ArpSocket.open("e0"))) {
            MacAddress mac = onServer(() -> InterfaceAddresses.mac("e0").orElseThrow());
            serverArp.announce(virtualIp);
            assertThat(clientArp.nextClaim(virtualIp, TIMEOUT)).contains(new ArpClaim(virtualIp, mac));
            assertThat(serverArp.nextClaim(virtualIp, Duration.ofMillis(200))).isEmpty();
        }
    }

    @Test
    void arpProbeReturnsOwnerOfAddressOrEmptyIfUnused() throws Exception {
        try (ArpSocket clientArp = Namespace.call(network.client(), () -> ArpSocket.open("e0"))) {
            assertThat(clientArp.probe(virtualIp, TIMEOUT)).isEqualTo(onServer(() -> InterfaceAddresses.mac("e0")));
            Inet4Address free = (Inet4Address) InetAddress.getByName("10.0.0.77");
            assertThat(clientArp.probe(free, Duration.ofMillis(300))).isEmpty();
        }
    }

    /** The second card has no address at all, and is connected directly, so its reply is the first. */
    @Test
    void replyOfSecondCardIsNotAClaim() throws Exception {
        network.ip(network.server(), "link", "add", "e1", "type", "veth", "peer", "name", "e2");
        network.ip(network.server(), "link", "set", "e2", "addrgenmode", "none");
        network.ip(network.server(), "address", "add", "10.0.1.1/24", "dev", "e1");
        network.ip(network.server(), "link", "set", "e1", "up");
        network.ip(network.server(), "link", "set", "e2", "up");

        assertThat(onServer(() -> {
                    try (ArpSocket arp = ArpSocket.open("e1")) {
                        return arp.probe(Inet4Address.ofLiteral("10.0.1.1"), Duration.ofSeconds(1));
                    }
                }))
                .isEmpty();
    }

    /** TUNSETLINK gives a tap device the type of InfiniBand, and its hardware addresses of 20 bytes. */
    @Test
    void refusesLinkWithLongHardwareAddresses() throws Exception {
        String script = """
                import fcntl, os, struct
                TUNSETIFF, TUNSETPERSIST, TUNSETLINK = 0x400454CA, 0x400454CB, 0x400454CD
                tap = os.open("/dev/net/tun", os.O_RDWR)
                fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", b"ib0", 2))
                fcntl.ioctl(tap, TUNSETLINK, 32)
                fcntl.ioctl(tap, TUNSETPERSIST, 1)
                """;
        Network.run(
                Network.in(network.server(), List.of("python3", "-c", script)).toArray(String[]::new));
        network.ip(network.server(), "link", "set", "ib0", "address", "80" + ":01".repeat(19), "up");
        network.ip(network.server(), "address", "add", "10.0.2.1/24", "dev", "ib0");

        assertThatThrownBy(() -> onServer(() -> ArpSocket.open("ib0")))
                .hasMessageContaining("ib0 is missing or is not");
        assertThat(onServer(() -> InterfaceAddresses.hasOtherArp("ib0"))).isTrue();
        assertThat(onServer(() -> InterfaceAddresses.hasOtherArp("e0"))).isFalse();
        assertThat(onServer(() -> InterfaceAddresses.hasOtherArp("lo"))).isFalse();
        assertThat(onServer(InterfaceAddresses::macs)).hasSize(1);
    }

    @Test
    void detectsWhetherInterfaceHasAddress() throws Exception {
        assertThat(onServer(() -> InterfaceAddresses.has("e0", virtualIp))).isTrue();
        assertThat(Namespace.call(network.client(), () -> InterfaceAddresses.has("e0", virtualIp)))
                .isFalse();
        assertThat(onServer(() -> InterfaceAddresses.has("nowhere", virtualIp))).isFalse();
    }
}

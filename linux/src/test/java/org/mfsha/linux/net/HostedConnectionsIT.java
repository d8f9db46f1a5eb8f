package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.Network;

/** Tests the detection of networks that the server hosts, and the reset of their clients' connections. */
class HostedConnectionsIT extends ConnectionFixture {
    @Test
    void hostedNetworksExcludeTheClientsInterfaceAndUplinks() throws Exception {
        InetAddress peer = client.getLocalAddress();
        assertThat(onServer(() -> HostedNetworks.read(List.of("e0"))).subnets()).isEmpty();
        HostedNetworks hosted = onServer(() -> HostedNetworks.read(List.of("lo")));
        assertThat(hosted.of(peer).orElseThrow()).hasToString("10.0.0.0/24");
        assertThat(hosted.of(InetAddress.getByName("10.0.1.2"))).isEmpty();

        network.ip(network.server(), "route", "add", "10.9.0.0/16", "via", "10.0.0.254");
        network.ip(network.server(), "route", "add", "blackhole", "10.8.0.0/16");
        assertThat(onServer(() -> HostedNetworks.read(List.of("lo"))).subnets()).isEmpty();
    }

    @Test
    void resetsHostedConnectionOnlyAfterVirtualIpIsRemoved() throws Exception {
        routeVirtualIpThroughServer(Set.of(peer()), EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
        abortServerSide();
        clientSends(430);
        assertReceivesNothing(client);

        network.ip(network.server(), "addr", "del", Network.VIRTUAL_IP + "/24", "dev", "e0");

        // The next retransmission is rejected.
        assertThat(clientReads()).isEqualTo("reset");
    }

    @Test
    void tickleResetsIdleHostedConnectionDuringSwitchover() throws Exception {
        routeVirtualIpThroughServer(Set.of(peer()), EnumSet.allOf(Firewall.Rule.class));

        removeVirtualIpAndTickle();

        assertThat(clientReads()).isEqualTo("reset");
    }

    @Test
    void doesNotResetOtherForwardedConnections() throws Exception {
        routeVirtualIpThroughServer(Set.of(new InetSocketAddress("172.17.0.2", 40_000)), Set.of());

        removeVirtualIpAndTickle();

        assertReceivesNothing(client);
    }

    @Test
    void addsNoChainWithoutHostedConnections() throws Exception {
        routeVirtualIpThroughServer(Set.of(), Set.of());
        String without = ruleset();
        assertThat(without).doesNotContain("prerouting");

        applyHosted(Set.of(peer()), Set.of());
        assertThat(ruleset()).contains("hook prerouting").doesNotContain(" ct ");
        applyHosted(Set.of(), Set.of());

        assertThat(ruleset()).isEqualTo(without);
    }

    /**
     * Makes the server the client's router, and adds a second interface through which the virtual IP is routed after it
     * is removed from the server.
     */
    private void routeVirtualIpThroughServer(Set<InetSocketAddress> hosted, Set<Firewall.Rule> rules) throws Exception {
        network.ip(network.client(), "route", "add", Network.VIRTUAL_IP, "via", "10.0.0.1");
        network.ip(network.server(), "link", "add", "e1", "up", "type", "veth", "peer", "name", "e2");
        network.ip(network.server(), "link", "set", "e2", "up");
        network.ip(network.server(), "route", "add", Network.VIRTUAL_IP, "dev", "e1");
        onServer(() -> Files.writeString(Path.of("/proc/sys/net/ipv4/ip_forward"), "1"));
        firewall = onServer(() -> Firewall.open(List.of(virtualIp), PORTS));
        firewall.suppressResetsTo(Set.of(peer()));
        applyHosted(hosted, rules);
    }

    private void applyHosted(Set<InetSocketAddress> hosted, Set<Firewall.Rule> rules) throws Exception {
        onServer(() -> {
            firewall.resetAfterRelease(hosted);
            firewall.apply(rules);
            return true;
        });
    }

    private void removeVirtualIpAndTickle() throws Exception {
        network.ip(network.server(), "addr", "del", Network.VIRTUAL_IP + "/24", "dev", "e0");
        onServer(() -> {
            TcpTickle.send(new InetSocketAddress(virtualIp, PORT), peer());
            return true;
        });
    }
}

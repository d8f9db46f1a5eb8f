package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.Await;
import org.mfsha.linux.Namespace;
import org.mfsha.linux.Network;

/** Tests {@link FirewallProbe} between two network namespaces. The server is the standby. */
final class FirewallProbeIT {
    private static final Inet4Address VIRTUAL_IP = Inet4Address.ofLiteral(Network.VIRTUAL_IP);

    private final FirewallProbe probe = new FirewallProbe(VIRTUAL_IP);
    private Network network;

    @BeforeEach
    void createNetwork() throws IOException {
        network = new Network();
    }

    @AfterEach
    void close() throws IOException {
        network.close();
    }

    @Test
    void findsARuleThatAppliesOnlyToTheAbsentVirtualIp() throws Exception {
        Namespace.call(network.server(), () -> {
            Firewall firewall = Firewall.open(List.of(VIRTUAL_IP), new Firewall.Ports(9419, 9420, 9421));
            probe.prepare();
            firewall.apply(Set.of(Firewall.Rule.SUPPRESS_CLOSE)); // This must keep the probe's chains.
            return true;
        });
        nft("table ip wall { chain in { type filter hook input priority 0; "
                + "ip daddr != 10.0.0.1 tcp dport 9421 drop; }; }");
        assertThat(isFiltered(9421)).isFalse();

        Namespace.call(network.client(), () -> {
            for (int port : List.of(9420, 9421)) {
                FirewallProbe.send(
                        InetAddress.ofLiteral("10.0.0.2"),
                        InetAddress.ofLiteral("10.0.0.1"),
                        new InetSocketAddress(VIRTUAL_IP, port));
            }
            return true;
        });

        Await.until("the drop of the second SYN", () -> isFiltered(9421));
        assertThat(isFiltered(9420)).isFalse();
        nft("insert rule ip wall in fib daddr type != local drop");
        assertThat(isFiltered(9421)).as("a result that is inconclusive").isFalse();
    }

    private boolean isFiltered(int port) throws Exception {
        return Namespace.call(network.server(), () -> probe.isFiltered(port));
    }

    private void nft(String commands) throws IOException {
        Network.run("ip", "netns", "exec", network.server(), "nft", commands);
    }
}

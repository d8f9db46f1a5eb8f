package org.mfsha.agent.vip;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.testing.Await;

/** Tests {@link HostVirtualIp} in a network namespace. */
final class HostVirtualIpIT {
    private static final InetSocketAddress OWN_ADDRESS = new InetSocketAddress("10.0.0.1", 9421);
    private static final String LIST_ALL = "nft list ruleset; ip rule; ip -4 route show table all type local";

    private final KnownConnections known = new KnownConnections();
    private PrivateHost host;

    @BeforeEach
    void createHost() throws IOException {
        host = new PrivateHost();
    }

    @AfterEach
    void close() throws IOException {
        host.close();
    }

    /** Both the agent's start and {@code mfsha leave} open the virtual IP. */
    @Test
    void openingRemovesWhatAKilledAgentWithATransparentProxyHasLeft() throws Exception {
        host.run(() -> {
            shell("ip rule add to 10.0.0.101 lookup 167772261 priority 1"); // Another file system.
            String before = shell(LIST_ALL);
            // Protocol 6 is TCP. The name would need /etc/protocols, which a minimal Debian lacks.
            shell("""
                    rule() { ip rule add "$@" ipproto 6 lookup 167772260 priority 1 protocol kernel; }
                    ip route add local default dev lo table 167772260 proto kernel
                    rule to 10.0.0.100 sport 510
                    """);

            try (VirtualIp _ = open(host.virtualIp())) {
                assertThat(shell(LIST_ALL)).doesNotContain("167772260");
            }

            assertThat(shell(LIST_ALL)).isEqualTo(before);
        });
    }

    @Test
    void closingRemovesTheRulesOfTheFirewallTestPermanently() throws Exception {
        host.run(() -> {
            String before = shell(LIST_ALL);
            VirtualIp virtualIp = open(host.virtualIp());
            virtualIp.standbyPorts().listenForTest(OWN_ADDRESS).close();
            assertThat(shell("ip rule")).contains("sport 510");

            virtualIp.close();

            assertThatThrownBy(() -> virtualIp.standbyPorts().listenForTest(OWN_ADDRESS))
                    .isInstanceOf(BindException.class);
            assertThat(shell(LIST_ALL)).isEqualTo(before);
        });
    }

    @Test
    void reservationEndsATestOfTheClientPort() throws Exception {
        host.run(() -> {
            try (VirtualIp virtualIp = openTwo();
                    ServerSocket test = virtualIp.standbyPorts().listenForTest(OWN_ADDRESS)) {
                assertThat(virtualIp.listeners().portsInUse()).isEmpty();

                virtualIp.standbyPorts().reserveClientPort();

                assertThat(test.isClosed()).isTrue();
                assertThatThrownBy(() -> virtualIp.standbyPorts().listenForTest(OWN_ADDRESS))
                        .isInstanceOf(BindException.class);
            }
        });
    }

    @Test
    void otherAddressesAreRefusedForAsLongAsTheMasterListensOnThem() throws Exception {
        host.run(() -> {
            try (VirtualIp virtualIp = openTwo()) {
                virtualIp.standbyPorts().reserveClientPort();
                virtualIp.firewall().prepareTakeover();
                virtualIp.firewall().applyNonBlockingRules();
                try (var _ = new ServerSocket(9421)) {
                    virtualIp.standbyPorts().releaseClientPort();
                    virtualIp.firewall().suppressResetsTo(List.of());

                    assertThatThrownBy(() -> virtualIp.standbyPorts().listenForTest(OWN_ADDRESS))
                            .isInstanceOf(BindException.class);
                    assertThatThrownBy(HostVirtualIpIT::connect).isInstanceOf(ConnectException.class);
                }
                try (var _ = virtualIp.standbyPorts().listenForTest(OWN_ADDRESS)) {
                    connect();
                }
            }
        });
    }

    @ParameterizedTest
    @CsvSource({"9419, INET, false", "9419, INET6, false", "9419, INET, true", "9421, INET, false"})
    void masterCanListenAlthoughAnOutgoingConnectionHadItsPort(
            int port, StandardProtocolFamily family, boolean timeWait) throws Exception {
        host.run(() -> {
            try (var server = new ServerSocket(80);
                    var outgoing = SocketChannel.open(family);
                    VirtualIp virtualIp = openTwo()) {
                connectFrom(port, outgoing);
                if (timeWait) {
                    outgoing.socket().close();
                    server.accept().close();
                }
                assertThatThrownBy(() -> new ServerSocket(port).close()).isInstanceOf(BindException.class);

                assertThat(virtualIp.listeners().portsInUse()).isEmpty();

                new ServerSocket(port).close();
            }
        });
    }

    @Test
    void outgoingConnectionCannotGetAPortOfTheMasterAfterTheCheck() throws Exception {
        host.run(() -> {
            try (var _ = new ServerSocket(80);
                    var outgoing = SocketChannel.open();
                    VirtualIp virtualIp = open(host.virtualIp())) {
                assertThat(virtualIp.listeners().portsInUse()).isEmpty();

                assertThatThrownBy(() -> connectFrom(9419, outgoing)).isInstanceOf(BindException.class);
            }
        });
    }

    @Test
    void connectionThatDoesNotObstructTheMasterIsKept() throws Exception {
        host.run(() -> {
            try (var _ = new ServerSocket(80);
                    var outgoing = SocketChannel.open();
                    VirtualIp virtualIp = open(host.virtualIp())) {
                connectFrom(9421, outgoing);

                assertThat(virtualIp.listeners().portsInUse()).isEmpty();

                outgoing.socket().getOutputStream().write(1);
            }
        });
    }

    @Test
    void socketThatCannotBeResetIsReported() throws Exception {
        host.run(() -> {
            try (var bound = SocketChannel.open();
                    VirtualIp virtualIp = open(host.virtualIp())) {
                bound.bind(new InetSocketAddress(9419));

                assertThat(virtualIp.listeners().portsInUse().orElse("")).contains("local ports [9419]");
            }
        });
    }

    /** Lets the kernel choose the port, because it keeps an explicitly bound one even after a reset. */
    private static void connectFrom(int port, SocketChannel socket) throws IOException {
        shell("echo " + port + " " + port + " >/proc/sys/net/ipv4/ip_local_port_range");
        socket.connect(new InetSocketAddress(OWN_ADDRESS.getAddress(), 80));
    }

    /** The kernel alone repeats the SYN after a second. An attempt that takes as long is repeated. */
    @Test
    void localMountWhoseSynCameTooEarlyConnectsBeforeItsTimeout() throws Exception {
        host.run(() -> {
            shell("ip address add 10.0.0.100/32 dev " + host.virtualIp().interfaceName());
            var announcer = new Announcer(List.of(host.virtualIp()), 9421, known);
            try (VirtualIp virtualIp = open(host.virtualIp())) {
                virtualIp.firewall().prepareTakeover();
                Await.until("an early connection", () -> connectsEarly(announcer));
            }
        });
    }

    /** A tickle before the port is open would use up the only early repetition of the SYN. */
    @Test
    void formerLeaderHurriesItsMountWhenTheNextMasterListens() throws Exception {
        host.run(() -> {
            shell("ip address add 10.0.0.100/32 dev " + host.virtualIp().interfaceName());
            shell("nft 'add table ip early; add set ip early ports { type inet_service; flags timeout; };"
                    + " add chain ip early in { type filter hook input priority 0; };"
                    + " add rule ip early in tcp dport @ports drop'");
            var announcer = new Announcer(List.of(host.virtualIp()), 9421, known);
            try (var _ = new ServerSocket(9421)) {
                Await.until("an early connection", () -> connectsEarlyToSuccessor(announcer));
            }
        });
    }

    private boolean connectsEarlyToSuccessor(Announcer announcer) throws IOException, InterruptedException {
        shell("nft 'add element ip early ports { 9421 timeout 300ms }'");
        try (var mount = SocketChannel.open(StandardProtocolFamily.INET)) {
            mount.bind(new InetSocketAddress(OWN_ADDRESS.getAddress(), 0)).configureBlocking(false);
            long deadline = System.nanoTime() + Duration.ofMillis(900).toNanos();
            boolean wasOpen = mount.connect(new InetSocketAddress("10.0.0.100", 9421)) || mount.finishConnect();
            announcer.hurryLocalMountsAfterTakeover(new CountDownLatch(1));
            Await.until("the repeated SYN", mount::finishConnect);
            return !wasOpen && System.nanoTime() - deadline < 0;
        }
    }

    private static boolean connectsEarly(Announcer announcer) throws IOException, InterruptedException {
        try (var mount = SocketChannel.open(StandardProtocolFamily.INET)) {
            mount.bind(new InetSocketAddress(OWN_ADDRESS.getAddress(), 0)).configureBlocking(false);
            long deadline = System.nanoTime() + Duration.ofMillis(900).toNanos();
            assertThat(mount.connect(new InetSocketAddress("10.0.0.100", 9421))).isFalse();
            try (var _ = new ServerSocket(9421)) {
                announcer.hurryLocalMounts();
                Await.until("the repeated SYN", mount::finishConnect);
                return System.nanoTime() - deadline < 0;
            }
        }
    }

    /** The automatic repetitions do not disturb the count, because virtual threads run outside the namespace. */
    @Test
    void announcesAgainOnlyWhileItHasTheAddressAndIsAnnouncing() throws Exception {
        known.replace(1, List.of(new ClientConnection(new InetSocketAddress("10.0.0.2", 700), 9421)), Duration.ZERO);
        String address = " 10.0.0.100/32 dev " + host.virtualIp().interfaceName();
        host.run(() -> {
            shell("nft 'table ip count { chain out { type filter hook output priority 0; tcp dport 700 counter; }; }'");
            shell("ip address add" + address);
            try (VirtualIp virtualIp = open(host.virtualIp())) {
                assertThat(ticklesAgain(virtualIp)).isFalse();
                virtualIp.announcements().announce();
                known.replace(2, List.of(), Duration.ZERO);
                assertThat(ticklesAgain(virtualIp)).isTrue();
                shell("ip address del" + address);
                assertThat(ticklesAgain(virtualIp)).isFalse();
                shell("ip address add" + address);
                virtualIp.announcements().stopAnnouncing();
                assertThat(ticklesAgain(virtualIp)).isFalse();
            }
        });
    }

    private static boolean ticklesAgain(VirtualIp virtualIp) throws IOException {
        String before = shell("nft list table ip count");
        virtualIp.announcements().announceAgain();
        return !shell("nft list table ip count").equals(before);
    }

    private static void connect() throws IOException {
        new Socket(OWN_ADDRESS.getAddress(), OWN_ADDRESS.getPort()).close();
    }

    private VirtualIp openTwo() throws IOException {
        VirtualIpConfig first = host.virtualIp();
        return open(first, new VirtualIpConfig(Inet4Address.ofLiteral("10.0.1.100"), 32, first.interfaceName()));
    }

    private VirtualIp open(VirtualIpConfig... configs) throws IOException {
        return VirtualIp.open(List.of(configs), MasterPorts.DEFAULT, known);
    }

    private static String shell(String script) throws IOException {
        return PrivateHost.execute("sh", "-ec", script);
    }
}

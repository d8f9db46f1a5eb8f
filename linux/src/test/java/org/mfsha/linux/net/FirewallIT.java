package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.linux.Await;
import org.mfsha.linux.Namespace;
import org.mfsha.linux.Network;

/** Tests the rules of the {@link Firewall} and the checks for the required kernel features. */
class FirewallIT extends ConnectionFixture {
    @Test
    void kernelCapabilityChecksHaveNoSideEffects() throws Exception {
        String tables = ruleset();

        onServer(() -> {
            Firewall.checkProgram();
            Firewall.checkTables();
            Firewall.checkReject();
            Firewall.checkRules();
            return true;
        });

        assertThat(ruleset()).isEqualTo(tables);
        assertThat(onServer(() -> TcpConnections.listening(Set.of(PORT)))).containsExactly(PORT);
    }

    @Test
    void suppressCloseRuleHidesServerCloseFromClient() throws Exception {
        firewall = onServer(() -> Firewall.open(List.of(virtualIp), PORTS));
        onServer(() -> {
            firewall.apply(EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
            return true;
        });
        accepted.close();
        assertReceivesNothing(client);
        network.ip(network.server(), "addr", "del", Network.VIRTUAL_IP + "/24", "dev", "e0");
        assertReceivesNothing(client);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void mountThatConnectsBeforeTheServerListensIsNotRefused(boolean local) throws Exception {
        suppressCloses();
        listener.close();
        var endpoint = new InetSocketAddress(virtualIp, PORT);
        try (SocketChannel mount = Namespace.call(local ? network.server() : network.client(), SocketChannel::open)) {
            mount.configureBlocking(false);
            assertThat(mount.connect(endpoint)).isFalse();

            listener = onServer(() -> new ServerSocket(PORT, 0, virtualIp));

            Await.until("the repeated SYN", mount::finishConnect);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", Network.VIRTUAL_IP})
    void agentsOwnProbeIsRefusedWhileNoServerListens(String source) throws Exception {
        suppressCloses();
        listener.close();
        try (SocketChannel probe = onServer(SocketChannel::open)) {
            probe.bind(new InetSocketAddress(source, 0));

            assertThatIOException()
                    .isThrownBy(() -> probe.socket().connect(new InetSocketAddress(virtualIp, PORT), TIMEOUT_MILLIS))
                    .isInstanceOf(ConnectException.class);
        }
    }

    @Test
    void localMountSeesTheResetOfItsConnection() throws Exception {
        suppressCloses();
        client.close();
        accepted.close();
        client = onServer(() -> new Socket(virtualIp, PORT));
        client.setSoTimeout(TIMEOUT_MILLIS);
        accepted = listener.accept();

        abortServerSide();

        assertThat(clientReads()).isEqualTo("reset");
    }

    private void suppressCloses() throws Exception {
        onServer(() -> {
            Firewall.open(List.of(virtualIp), PORTS).apply(EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
            return true;
        });
    }

    @Test
    void closesAreRevealedOnlyBriefly() throws Exception {
        firewall = onServer(() -> Firewall.open(List.of(virtualIp), PORTS));
        Await.until("a close within the second that the exemption lasts", () -> {
            client.close();
            accepted.close();
            openConnection();
            long start = System.nanoTime();
            onServer(() -> {
                firewall.revealClientCloses();
                firewall.apply(EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
                return true;
            });
            accepted.close();
            return System.nanoTime() - start < 900_000_000;
        });
        assertThat(clientReads()).isEqualTo("end");

        client.close();
        openConnection();
        Thread.sleep(1_100);
        accepted.close();
        assertReceivesNothing(client);
    }

    @Test
    void clientSeesServerCloseImmediatelyWithoutSuppressCloseRule() throws Exception {
        accepted.close();
        assertThat(clientReads()).isEqualTo("end");
    }

    @Test
    void rulesDoNotCountAsInstalledUntilFailedUpdateIsRepeated() throws Exception {
        firewall = onServer(() -> Firewall.open(List.of(virtualIp), PORTS));
        Set<Firewall.Rule> rules = EnumSet.of(Firewall.Rule.RESTRICT_METALOGGERS);
        onServer(() -> {
            firewall.allowMetaloggers(List.of("10.0.0.0/99"));
            assertThatIOException().isThrownBy(() -> firewall.apply(rules));
            assertThat(firewall.isInstalled()).isFalse();

            firewall.allowMetaloggers(List.of("10.0.0.0/24"));
            firewall.apply(rules);
            assertThat(firewall.isInstalled()).isTrue();
            return true;
        });
    }

    @Test
    void detectsFlushedRulesetAndReinstallsRules() throws Exception {
        firewall = onServer(() -> Firewall.open(List.of(virtualIp), PORTS));
        assertThat(onServer(firewall::isInstalled)).isTrue();

        Network.run(
                Network.in(network.server(), List.of("nft", "flush", "ruleset")).toArray(String[]::new));

        assertThat(onServer(firewall::isInstalled)).isFalse();
        onServer(() -> {
            firewall.suppressResetsTo(Set.of(peer()));
            firewall.apply(EnumSet.of(Firewall.Rule.BLOCK_INCOMING, Firewall.Rule.SUPPRESS_CLOSE));
            return true;
        });
        clientSends(468);
        assertReceivesNothing(accepted);
    }

    @Test
    void blockedClientDataArrivesAfterRuleIsRemoved() throws Exception {
        firewall = onServer(() -> Firewall.open(List.of(virtualIp), PORTS));
        onServer(() -> {
            firewall.apply(EnumSet.of(Firewall.Rule.BLOCK_INCOMING));
            return true;
        });
        clientSends(430);
        assertReceivesNothing(accepted);
        onServer(() -> {
            firewall.apply(Set.of());
            return true;
        });
        assertThat(serverReads()).isEqualTo("0");
    }

    @Test
    void blockIncomingRuleExpiresIfAgentNeverRemovesIt() throws Exception {
        firewall = onServer(() -> Firewall.open(List.of(virtualIp), PORTS));
        onServer(() -> {
            firewall.apply(EnumSet.of(Firewall.Rule.BLOCK_INCOMING));
            return true;
        });
        clientSends(430);
        assertReceivesNothing(accepted);
        assertThat(serverReads()).isEqualTo("0");
    }

    @Test
    void orphanedConnectionIsResetByTickleOnlyAfterClientsAreUnblocked() throws Exception {
        firewall = onServer(() -> Firewall.open(List.of(virtualIp), PORTS));
        onServer(() -> {
            firewall.resetOrphaned(Set.of(peer()));
            firewall.suppressResetsTo(Set.of(peer()));
            firewall.apply(EnumSet.allOf(Firewall.Rule.class));
            return true;
        });
        accepted.close();
        assertReceivesNothing(client);

        onServer(() -> {
            firewall.apply(EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
            TcpTickle.send(new InetSocketAddress(virtualIp, PORT), peer());
            return true;
        });

        assertThat(clientReads()).isEqualTo("reset");
        client.close();
        openConnection();
        clientSends(430);
        assertThat(serverReads()).isEqualTo("0");
    }

    @Test
    void firewallForAnotherVirtualIpDoesNotAffectExistingRules() throws Exception {
        firewall = onServer(() -> Firewall.open(List.of(virtualIp), PORTS));
        onServer(() -> {
            firewall.apply(EnumSet.of(Firewall.Rule.BLOCK_INCOMING));
            Inet4Address another = (Inet4Address) InetAddress.getByName("10.0.0.101");
            try (Firewall otherFirewall = Firewall.open(List.of(another), PORTS)) {
                otherFirewall.apply(EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
            }
            return true;
        });

        clientSends(432);
        assertReceivesNothing(accepted);
    }

    @Test
    void closingFirewallDeletesTable() throws Exception {
        onServer(() -> {
            Firewall.open(List.of(virtualIp), PORTS).close();
            return true;
        });
        assertThat(Network.run("ip", "netns", "exec", network.server(), "nft", "list", "tables"))
                .isBlank();
    }
}

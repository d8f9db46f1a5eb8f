package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.linux.Namespace;
import org.mfsha.linux.Network;

/** Between two namespaces, with one established connection to the shared address. */
class NetTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final int PORT = 19_421;
    private static final Firewall.Ports PORTS = new Firewall.Ports(19_419, 19_420, PORT);

    private Network network;
    private Inet4Address shared;
    private ServerSocket listener;
    private Socket client;
    private Socket accepted;
    private Firewall firewall;

    @BeforeEach
    void connect() throws Exception {
        network = new Network();
        shared = (Inet4Address) InetAddress.getByName(Network.SHARED);
        network.ip(network.server(), "addr", "add", Network.SHARED + "/24", "dev", "e0");
        // An IPv4 socket, as mfsmaster's are; Java's others are IPv6 sockets with mapped addresses.
        listener = onServer(() -> ServerSocketChannel.open(StandardProtocolFamily.INET)
                .bind(new InetSocketAddress(shared, PORT))
                .socket());
        openConnection();
    }

    private void openConnection() throws Exception {
        client = Namespace.call(network.client(), () -> {
            Socket socket = new Socket();
            socket.connect(new InetSocketAddress(shared, PORT), 5000);
            return socket;
        });
        accepted = listener.accept();
        client.setSoTimeout(1000);
        accepted.setSoTimeout(1000);
    }

    @AfterEach
    void end() throws Exception {
        client.close();
        accepted.close();
        listener.close();
        network.close();
    }

    @Test
    void establishedConnectionsAreSeen() throws Exception {
        assertThat(onServer(() -> TcpConnections.established(shared, Set.of(PORT))))
                .containsExactly(new TcpConnections.Connection(new InetSocketAddress(shared, PORT), peer()));
        assertThat(onServer(() -> TcpConnections.established(shared, Set.of(9420))))
                .isEmpty();
    }

    @Test
    void aConnectionThatEndsIsNoticedWithoutLookingAtAll() throws Exception {
        String before = onServer(TcpConnections::changes);
        assertThat(onServer(TcpConnections::changes)).isEqualTo(before);

        assertThat(onServer(() -> TcpConnections.destroy(new InetSocketAddress(shared, PORT), peer())))
                .isTrue();
        assertThat(onServer(TcpConnections::changes)).isNotEqualTo(before);
    }

    @Test
    void portsThatSomebodyListensOnAreSeenAtAnyAddress() throws Exception {
        Set<Integer> listening = onServer(() -> {
            try (var wildcard = new ServerSocket(7)) {
                return TcpConnections.listening(Set.of(PORT, wildcard.getLocalPort(), 9));
            }
        });

        assertThat(listening).containsExactlyInAnyOrder(PORT, 7);
    }

    @Test
    void onlyWhoeverListensAtAnAddressOrAtAllIsInTheWayThere() throws Exception {
        Set<Integer> inTheWay = onServer(() -> {
            try (var wildcard = new ServerSocket(7);
                    var loopback = new ServerSocket(8, 1, InetAddress.getLoopbackAddress())) {
                return TcpConnections.listening(
                        Set.of(PORT, wildcard.getLocalPort(), loopback.getLocalPort(), 9), shared);
            }
        });

        assertThat(inTheWay).containsExactlyInAnyOrder(PORT, 7);
    }

    @Test
    void toAskWhatTheKernelCanDoChangesNothing() throws Exception {
        String tables = ruleset();

        assertThat(onServer(Firewall::obstacle)).isEmpty();
        assertThat(onServer(TransparentProxy::obstacle)).isEmpty();
        assertThat(onServer(TcpConnections::obstacleToDestroy)).isEmpty();

        assertThat(ruleset()).isEqualTo(tables);
        assertThat(onServer(() -> TcpConnections.listening(Set.of(PORT)))).containsExactly(PORT);
    }

    @Test
    void aDestroyedConnectionIsResetAtThePeer() throws Exception {
        assertThat(onServer(() -> TcpConnections.destroy(new InetSocketAddress(shared, PORT), peer())))
                .isTrue();
        assertThat(clientReads()).isEqualTo("reset");
        assertThat(onServer(() -> TcpConnections.destroy(new InetSocketAddress(shared, PORT), peer())))
                .isFalse();
    }

    @Test
    void theDestructionOfAMissingConnectionLeavesTheListenerAlone() throws Exception {
        InetSocketAddress stranger = new InetSocketAddress("10.0.0.2", 1);
        assertThat(onServer(() -> TcpConnections.destroy(new InetSocketAddress(shared, PORT), stranger)))
                .isFalse();
        assertThat(Network.run("ip", "netns", "exec", network.server(), "ss", "-Hltn"))
                .contains(":" + PORT);
    }

    @Test
    void aHostThatGetsNoBroadcastsOfTheAddressHearsWhereItIs() throws Exception {
        network.ip(
                network.client(),
                "neigh",
                "replace",
                Network.SHARED,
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
                                "add table netdev f; add chain netdev f c { type filter hook ingress device e0 priority 0; };"
                                        + " add rule netdev f c ether type arp ether daddr ff:ff:ff:ff:ff:ff"
                                        + " arp saddr ip " + Network.SHARED + " drop"))
                .toArray(String[]::new));
        Inet4Address host = (Inet4Address) InetAddress.getByName("10.0.0.2");

        for (int i = 0; i < 100 && neighbour().contains("02:00:00:00:00:99"); i++) {
            onServer(() -> {
                try (ArpSocket arp = ArpSocket.open("e0")) {
                    arp.announce(shared);
                    arp.announceTo(Set.of(host), shared);
                }
                return true;
            });
            Thread.sleep(20);
        }

        String mac = onServer(() -> InterfaceAddresses.mac("e0").orElseThrow().text());
        assertThat(neighbour()).contains(mac);
    }

    /** What the client believes of the shared address. */
    private String neighbour() throws IOException {
        return network.ip(network.client(), "neigh", "show", Network.SHARED);
    }

    @Test
    void aTickleResetsAnIdleConnectionWhoseServerSideVanished() throws Exception {
        vanish();
        assertThat(clientReads()).isEqualTo("nothing");
        onServer(() -> {
            TcpTickle.send(new InetSocketAddress(shared, PORT), peer());
            return true;
        });
        assertThat(clientReads()).isEqualTo("reset");
    }

    /** Whether a plain ACK passes depends on the connection's first sequence numbers, so several are tried. */
    @Test
    void aTicklePassesAFirewallThatDropsWhatIsOutsideTheWindow() throws Exception {
        Network.run(
                "ip",
                "netns",
                "exec",
                network.client(),
                "nft",
                "add table ip wall; add chain ip wall in { type filter hook input priority 0; }; add rule ip wall in ct state invalid drop");
        for (int times = 0; times < 6; times++) {
            client.close();
            accepted.close();
            openConnection();
            vanish();
            onServer(() -> {
                TcpTickle.send(new InetSocketAddress(shared, PORT), peer());
                return true;
            });
            assertThat(clientReads()).isEqualTo("reset");
        }
    }

    @Test
    void aTickleHarmsNoLivingConnection() throws Exception {
        onServer(() -> {
            TcpTickle.send(new InetSocketAddress(shared, PORT), peer());
            return true;
        });
        accepted.getOutputStream().write(7);
        assertThat(clientReads()).isEqualTo("7");
    }

    @Test
    void aQuietDeathIsNotNoticedUntilTheTickle() throws Exception {
        firewall = onServer(() -> Firewall.open(shared, PORTS));
        onServer(() -> {
            firewall.apply(EnumSet.of(Firewall.Rule.QUIET_DEATH));
            return true;
        });
        accepted.close();
        assertThat(clientReads()).isEqualTo("nothing");
        network.ip(network.server(), "addr", "del", Network.SHARED + "/24", "dev", "e0");
        assertThat(clientReads()).isEqualTo("nothing");
    }

    @Test
    void withoutTheRuleAClientNoticesTheDeathAtOnce() throws Exception {
        accepted.close();
        assertThat(clientReads()).isEqualTo("end");
    }

    @Test
    void whoeverFlushesThePacketFilterIsNoticedAndWhatIsHeldIsHeldAgain() throws Exception {
        firewall = onServer(() -> Firewall.open(shared, PORTS));
        assertThat(onServer(firewall::isThere)).isTrue();

        Network.run(
                Network.in(network.server(), List.of("nft", "flush", "ruleset")).toArray(String[]::new));

        assertThat(onServer(firewall::isThere)).isFalse();
        onServer(() -> {
            firewall.keepQuietTo(Set.of(peer()));
            firewall.apply(EnumSet.of(Firewall.Rule.HOLD_ALL_INCOMING, Firewall.Rule.QUIET_DEATH));
            return true;
        });
        clientSends(468);
        assertThat(serverReads()).isEqualTo("nothing");
    }

    @Test
    void everythingIsHeldAndArrivesAfterTheClearing() throws Exception {
        firewall = onServer(() -> Firewall.open(shared, PORTS));
        onServer(() -> {
            firewall.apply(EnumSet.of(Firewall.Rule.HOLD_ALL_INCOMING));
            return true;
        });
        clientSends(430);
        assertThat(serverReads()).isEqualTo("nothing");
        onServer(() -> {
            firewall.apply(Set.of());
            return true;
        });
        accepted.setSoTimeout(10_000);
        assertThat(serverReads()).isEqualTo("0");
    }

    @Test
    void nobodyIsHeldForEverByAnAgentThatDied() throws Exception {
        firewall = onServer(() -> Firewall.open(shared, PORTS));
        onServer(() -> {
            firewall.apply(EnumSet.of(Firewall.Rule.HOLD_ALL_INCOMING));
            return true;
        });
        clientSends(430);
        assertThat(serverReads()).isEqualTo("nothing");
        accepted.setSoTimeout((int) Firewall.LONGEST_HOLD.multipliedBy(4).toMillis());
        assertThat(serverReads()).isEqualTo("0");
    }

    @Test
    void aConnectionThatIsDestroyedWhileEverythingIsHeldEndsWithoutAWordUntilTheTickle() throws Exception {
        firewall = onServer(() -> Firewall.open(shared, PORTS));
        onServer(() -> {
            firewall.apply(EnumSet.of(Firewall.Rule.HOLD_ALL_INCOMING));
            return TcpConnections.destroy(new InetSocketAddress(shared, PORT), peer());
        });
        assertThat(clientReads()).isEqualTo("nothing");
        onServer(() -> {
            firewall.apply(Set.of());
            TcpTickle.send(new InetSocketAddress(shared, PORT), peer());
            return true;
        });
        assertThat(clientReads()).isEqualTo("reset");
    }

    @Test
    void aPortIsFreeForTheNextOneThoughTheProcessThatListenedHasItsSocketStill() throws Exception {
        InetSocketAddress local = new InetSocketAddress(shared, PORT);
        assertThat(onServer(() -> TcpConnections.stopListening(local))).isTrue();

        assertThat(onServer(() -> TcpConnections.listening(Set.of(PORT)))).isEmpty();
        assertThat(onServer(() -> TcpConnections.stopListening(local))).isFalse();
        assertThat(listener.isClosed()).isFalse();
        try (ServerSocketChannel next = onServer(
                () -> ServerSocketChannel.open(StandardProtocolFamily.INET).bind(new InetSocketAddress(PORT)))) {
            assertThat(next.isOpen()).isTrue();
            assertThat(onServer(() -> TcpConnections.listening(Set.of(PORT)))).containsExactly(PORT);
        }
    }

    @Test
    void whatIsHeldBackAtAnotherAddressOfThisHostStaysHeld() throws Exception {
        firewall = onServer(() -> Firewall.open(shared, PORTS));
        onServer(() -> {
            firewall.apply(EnumSet.of(Firewall.Rule.HOLD_ALL_INCOMING));
            Inet4Address another = (Inet4Address) InetAddress.getByName("10.0.0.101");
            try (Firewall neighbours = Firewall.open(another, PORTS)) {
                neighbours.apply(EnumSet.of(Firewall.Rule.QUIET_DEATH));
            }
            return true;
        });

        clientSends(432);
        assertThat(serverReads()).isEqualTo("nothing");
    }

    /** What mfsmaster says, with its changelog in a directory; everything may go. */
    private HeldAnswers hold(Path directory) throws Exception {
        return hold(directory, PORTS);
    }

    private HeldAnswers hold(Path directory, Firewall.Ports ports) throws Exception {
        Path changelog = directory.resolve("changelog.0.mfs");
        Files.writeString(changelog, "7: 100|A()\n");
        firewall = onServer(() -> Firewall.open(shared, ports));
        return onServer(() -> {
            HeldAnswers held = HeldAnswers.open(changelog, 7);
            firewall.queueAnswers(Optional.of(held));
            firewall.apply(EnumSet.of(Firewall.Rule.QUIET_DEATH));
            let(held, Long.MAX_VALUE);
            return held;
        });
    }

    private static void let(HeldAnswers held, long limit, int... awaited) {
        var standbys = new BitSet();
        Arrays.stream(awaited).forEach(standbys::set);
        try (HeldAnswers.Pause pause = held.pause()) {
            pause.let(standbys, limit, Long.MAX_VALUE);
        }
    }

    private void says(int what) throws IOException {
        accepted.getOutputStream().write(new byte[] {(byte) what});
    }

    private void clientHearsNothing() throws IOException {
        client.setSoTimeout(50);
        assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketTimeoutException.class);
        client.setSoTimeout(5_000);
    }

    @Test
    void answersWaitUntilTheyMayGoAndNobodyWaitsForADeadQueue(@TempDir Path directory) throws Exception {
        HeldAnswers held = hold(directory);
        client.getOutputStream().write(1); // What answers it is no answer.
        assertThat(accepted.getInputStream().read()).isEqualTo(1);
        says(6);
        assertThat(client.getInputStream().read()).isEqualTo(6);

        let(held, 7); // Clients may not hear of change 7.
        says(7);
        clientHearsNothing();
        let(held, 8);
        assertThat(client.getInputStream().read()).isEqualTo(7);

        let(held, 7);
        says(8);
        clientHearsNothing();
        held.stop();
        held.close();
        assertThat(client.getInputStream().read()).isEqualTo(8); // TCP repeats what was dropped.
    }

    /** nft flush ruleset, and somebody who makes the table again before this is noticed. */
    @Test
    void aTableWithoutItsQueueIsNotTakenForWhole(@TempDir Path directory) throws Exception {
        HeldAnswers held = hold(directory);
        let(held, 7);
        onServer(() -> {
            Nft.apply("flush ruleset\nadd table inet mfsha-" + shared.getHostAddress() + "\n");
            assertThat(firewall.isThere()).isFalse();
            firewall.apply(EnumSet.of(Firewall.Rule.QUIET_DEATH));
            assertThat(firewall.isThere()).isTrue();
            return true;
        });

        says(7);
        clientHearsNothing();
        let(held, 8);
        assertThat(client.getInputStream().read()).isEqualTo(7);
        held.stop();
        held.close();
    }

    @Test
    void whereAnswersMustWaitAndCannotNobodyHearsThem() throws Exception {
        firewall = onServer(() -> Firewall.open(shared, PORTS));
        onServer(() -> {
            assertThat(firewall.dropUnqueuedAnswers(true)).isTrue();
            assertThat(firewall.dropUnqueuedAnswers(true)).isTrue(); // As long as it is not in force.
            firewall.apply(EnumSet.of(Firewall.Rule.QUIET_DEATH));
            assertThat(firewall.dropUnqueuedAnswers(true)).isFalse();
            return true;
        });
        says(7);
        clientHearsNothing();

        onServer(() -> {
            assertThat(firewall.dropUnqueuedAnswers(false)).isTrue();
            firewall.apply(EnumSet.of(Firewall.Rule.QUIET_DEATH));
            return true;
        });
        assertThat(client.getInputStream().read()).isEqualTo(7); // TCP repeats it.
    }

    @Test
    void ordersToMakeChunksWaitForNobody(@TempDir Path directory) throws Exception {
        HeldAnswers held = hold(directory, new Firewall.Ports(19_419, PORT, 19_420));
        let(held, 7);
        chunkserverGets(orders(1, 110, 12));
        chunkserverGets(orders(3, 110, 12));
        chunkserverGets(orders(1, 130, 24));
        chunkserverGets(orders(2, 170, 28));

        byte[] deletion = orders(1, 120, 12);
        accepted.getOutputStream().write(deletion);
        clientHearsNothing();
        let(held, 8);
        assertThat(client.getInputStream().readNBytes(deletion.length)).isEqualTo(deletion);
        held.stop();
        held.close();
    }

    private static byte[] orders(int count, int type, int bytes) {
        ByteBuffer orders = ByteBuffer.allocate(count * (8 + bytes));
        for (int i = 0; i < count; i++) {
            orders.putInt(type).putInt(bytes).put(new byte[bytes]);
        }
        return orders.array();
    }

    private void chunkserverGets(byte[] orders) throws IOException {
        accepted.getOutputStream().write(orders);
        assertThat(client.getInputStream().readNBytes(orders.length)).isEqualTo(orders);
    }

    @Test
    void whatDependsOnAChangeWaitsForTheStandbyThatIsAwaited(@TempDir Path directory) throws Exception {
        HeldAnswers held = hold(directory);
        var here = new InetSocketAddress(shared, 9_427);
        var key = ConfirmationKey.random();
        var standby = new Confirmer();
        int port = Namespace.call(network.client(), () -> standby.start(peer(), here, key));
        onServer(() -> {
            try (HeldAnswers.Pause pause = held.pause()) {
                pause.listen(0, here, new InetSocketAddress(peer().getAddress(), port), key);
            }
            return true;
        });
        standby.stored(8);
        let(held, 0, 0);
        says(1);
        assertThat(client.getInputStream().read()).isEqualTo(1);

        Files.writeString(directory.resolve("changelog.0.mfs"), "8: 100|A()\n", StandardOpenOption.APPEND);
        says(2);
        clientHearsNothing();
        var stranger = new Confirmer(); // Without the key.
        Namespace.call(network.client(), () -> stranger.start(peer(), here, ConfirmationKey.random()));
        stranger.stored(9);
        clientHearsNothing();
        standby.stored(9);
        assertThat(client.getInputStream().read()).isEqualTo(2);

        held.stop();
        held.close();
    }

    @Test
    void whereChangesEndIsSeenAlsoInHalfALineAndAfterARotation(@TempDir Path directory) throws Exception {
        Path newest = directory.resolve("changelog.0.mfs");
        try (HeldAnswers held = onServer(() -> HeldAnswers.open(newest, 3))) {
            assertThat(end(held)).isEqualTo(3);
            Files.writeString(newest, "7: 100|A()\n8: 100|B(9:9)\n9: 1");
            assertThat(end(held)).isEqualTo(10);
            Files.writeString(newest, "00|C()\n10: 100|A()\n", StandardOpenOption.APPEND);
            Files.move(newest, directory.resolve("changelog.1.mfs"));
            assertThat(end(held)).isEqualTo(11);
            Files.writeString(newest, "11: 100|A()\n12: 100|" + "5: ".repeat(30_000) + "\n13: 100|A()\n");
            assertThat(end(held)).isEqualTo(14);
            held.stop();
        }
    }

    private static long end(HeldAnswers held) {
        try (HeldAnswers.Pause pause = held.pause()) {
            assertThat(pause.problem()).isEmpty();
            return pause.end();
        }
    }

    @Test
    void theTableIsDeletedAtTheEnd() throws Exception {
        onServer(() -> {
            Firewall.open(shared, PORTS).close();
            return true;
        });
        assertThat(Network.run("ip", "netns", "exec", network.server(), "nft", "list", "tables"))
                .isBlank();
    }

    @Test
    void anAnnouncementIsAClaimToOthersAndNotToOurselves() throws Exception {
        try (ArpSocket ours = onServer(() -> ArpSocket.open("e0"));
                ArpSocket theirs = Namespace.call(network.client(), () -> ArpSocket.open("e0"))) {
            MacAddress mac = onServer(() -> InterfaceAddresses.mac("e0").orElseThrow());
            ours.announce(shared);
            assertThat(theirs.nextClaim(shared, SECOND)).contains(new ArpClaim(shared, mac));
            assertThat(ours.nextClaim(shared, Duration.ofMillis(200))).isEmpty();
        }
    }

    @Test
    void aProbeFindsTheHolderAndNobodyForAFreeAddress() throws Exception {
        try (ArpSocket theirs = Namespace.call(network.client(), () -> ArpSocket.open("e0"))) {
            assertThat(theirs.probe(shared, SECOND)).isEqualTo(onServer(() -> InterfaceAddresses.mac("e0")));
            Inet4Address free = (Inet4Address) InetAddress.getByName("10.0.0.77");
            assertThat(theirs.probe(free, Duration.ofMillis(300))).isEmpty();
        }
    }

    @Test
    void anInterfacesAddressesAreSeen() throws Exception {
        assertThat(onServer(() -> InterfaceAddresses.has("e0", shared))).isTrue();
        assertThat(Namespace.call(network.client(), () -> InterfaceAddresses.has("e0", shared)))
                .isFalse();
        assertThat(onServer(() -> InterfaceAddresses.has("nowhere", shared))).isFalse();
        assertThat(InterfaceAddresses.nonlocalBindAllowed()).isFalse();
    }

    @Test
    void hostedNetworksExcludeTheClientsInterfaceAndUplinks() throws Exception {
        InetAddress peer = client.getLocalAddress();
        assertThat(onServer(() -> HostedNetworks.read("e0")).subnets()).isEmpty();
        HostedNetworks hosted = onServer(() -> HostedNetworks.read("lo"));
        assertThat(hosted.of(peer).orElseThrow()).hasToString("10.0.0.0/24");
        assertThat(hosted.of(InetAddress.getByName("10.0.1.2"))).isEmpty();

        network.ip(network.server(), "route", "add", "10.9.0.0/16", "via", "10.0.0.254");
        network.ip(network.server(), "route", "add", "blackhole", "10.8.0.0/16");
        assertThat(onServer(() -> HostedNetworks.read("lo")).subnets()).isEmpty();
    }

    @Test
    void resetsAHostedConnectionOnlyAfterTheAddressHasLeft() throws Exception {
        forwardTheSharedAddress(Set.of(peer()), EnumSet.of(Firewall.Rule.QUIET_DEATH));
        onServer(() -> TcpConnections.destroy(new InetSocketAddress(shared, PORT), peer()));
        clientSends(430);
        client.setSoTimeout(300);
        assertThat(clientReads()).isEqualTo("nothing");

        network.ip(network.server(), "addr", "del", Network.SHARED + "/24", "dev", "e0");

        client.setSoTimeout(10_000); // The next retransmission is rejected.
        assertThat(clientReads()).isEqualTo("reset");
    }

    @Test
    void aTickleResetsAnIdleHostedConnectionDuringASwitchover() throws Exception {
        forwardTheSharedAddress(Set.of(peer()), EnumSet.allOf(Firewall.Rule.class));

        releaseAddressAndTickle();

        assertThat(clientReads()).isEqualTo("reset");
    }

    @Test
    void doesNotResetOtherForwardedConnections() throws Exception {
        forwardTheSharedAddress(Set.of(new InetSocketAddress("172.17.0.2", 40_000)), Set.of());

        releaseAddressAndTickle();

        client.setSoTimeout(300);
        assertThat(clientReads()).isEqualTo("nothing");
    }

    @Test
    void addsNoChainWithoutHostedConnections() throws Exception {
        forwardTheSharedAddress(Set.of(), Set.of());
        String without = ruleset();
        assertThat(without).doesNotContain("prerouting");

        applyHosted(Set.of(peer()), Set.of());
        assertThat(ruleset()).contains("hook prerouting").doesNotContain(" ct ");
        applyHosted(Set.of(), Set.of());

        assertThat(ruleset()).isEqualTo(without);
    }

    /** Makes the server the client's router, with another interface through which the shared address is reached once it has left. */
    private void forwardTheSharedAddress(Set<InetSocketAddress> hosted, Set<Firewall.Rule> rules) throws Exception {
        network.ip(network.client(), "route", "add", Network.SHARED, "via", "10.0.0.1");
        network.ip(network.server(), "link", "add", "e1", "up", "type", "veth", "peer", "name", "e2");
        network.ip(network.server(), "link", "set", "e2", "up");
        network.ip(network.server(), "route", "add", Network.SHARED, "dev", "e1");
        onServer(() -> Files.writeString(Path.of("/proc/sys/net/ipv4/ip_forward"), "1"));
        firewall = onServer(() -> Firewall.open(shared, PORTS));
        firewall.keepQuietTo(Set.of(peer()));
        applyHosted(hosted, rules);
    }

    private void applyHosted(Set<InetSocketAddress> hosted, Set<Firewall.Rule> rules) throws Exception {
        onServer(() -> {
            firewall.resetAfterRelease(hosted);
            firewall.apply(rules);
            return true;
        });
    }

    private void releaseAddressAndTickle() throws Exception {
        network.ip(network.server(), "addr", "del", Network.SHARED + "/24", "dev", "e0");
        onServer(() -> {
            TcpTickle.send(new InetSocketAddress(shared, PORT), peer());
            return true;
        });
    }

    /** The server's side goes without a word, as when its host dies. */
    private void vanish() throws Exception {
        for (String chain : List.of(
                "add table ip gone",
                "add chain ip gone o { type filter hook output priority -1; }",
                "add rule ip gone o tcp sport " + PORT + " drop")) {
            Network.run("ip", "netns", "exec", network.server(), "nft", chain);
        }
        onServer(() -> TcpConnections.destroy(new InetSocketAddress(shared, PORT), peer()));
        Network.run("ip", "netns", "exec", network.server(), "nft", "delete table ip gone");
    }

    private <T> T onServer(java.util.concurrent.Callable<T> work) throws Exception {
        return Namespace.call(network.server(), work);
    }

    private InetSocketAddress peer() {
        return new InetSocketAddress(client.getLocalAddress(), client.getLocalPort());
    }

    private void clientSends(int type) throws IOException {
        client.getOutputStream().write(ByteBuffer.allocate(8).putInt(type).array());
    }

    private String clientReads() throws IOException {
        return read(client);
    }

    private String serverReads() throws IOException {
        return read(accepted);
    }

    private static String read(Socket socket) throws IOException {
        try {
            int data = socket.getInputStream().read();
            return data < 0 ? "end" : Integer.toString(data);
        } catch (SocketTimeoutException e) {
            return "nothing";
        } catch (SocketException e) {
            return "reset";
        }
    }

    private String ruleset() throws Exception {
        return Network.run(
                Network.in(network.server(), List.of("nft", "list", "ruleset")).toArray(String[]::new));
    }
}

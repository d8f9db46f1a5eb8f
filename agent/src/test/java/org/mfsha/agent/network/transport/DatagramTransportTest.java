package org.mfsha.agent.network.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.crypto.DatagramSecurity;
import org.mfsha.agent.network.crypto.DropReason;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.node.key.ClusterKey;
import org.mfsha.node.testing.Await;

final class DatagramTransportTest {
    private static final byte[] HELLO = "hello".getBytes(StandardCharsets.UTF_8);

    private final KeyRing key = KeyRing.of(new ClusterKey(new byte[32]));
    private final BlockingQueue<Received> inboxA = new LinkedBlockingQueue<>();
    private final BlockingQueue<Received> inboxB = new LinkedBlockingQueue<>();
    private final List<DatagramTransport> opened = new ArrayList<>();
    private final Loopback loopback = new Loopback();
    private final InetSocketAddress addressA = new InetSocketAddress(loopback.host(1), 19_430);
    private final InetSocketAddress addressB = new InetSocketAddress(loopback.host(1), 19_431);

    @AfterEach
    void closeAll() {
        opened.forEach(DatagramTransport::close);
    }

    private DatagramTransport a(long incarnation) {
        return open("a", incarnation, key, inboxA);
    }

    private DatagramTransport b(long incarnation) {
        return open("b", incarnation, key, inboxB);
    }

    private DatagramTransport open(String name, long incarnation, KeyRing usedKey, BlockingQueue<Received> inbox) {
        return name.equals("a")
                ? open(name, incarnation, usedKey, inbox, List.of(addressA), Map.of("b", List.of(addressB)))
                : open(name, incarnation, usedKey, inbox, List.of(addressB), Map.of("a", List.of(addressA)));
    }

    private DatagramTransport open(
            String name,
            long incarnation,
            KeyRing usedKey,
            BlockingQueue<Received> inbox,
            List<InetSocketAddress> local,
            Map<String, List<InetSocketAddress>> peers) {
        DatagramTransport transport = new DatagramTransport(
                local, peers, new DatagramSecurity(usedKey, name, incarnation, new SecureRandom()), inbox::add);
        opened.add(transport);
        Await.until(
                "an open socket on node " + name,
                () -> transport.health().socketError().isEmpty());
        return transport;
    }

    /** Resends until a message arrives, because the first messages after a start may be dropped by design. */
    private static Received sendUntilDelivered(DatagramTransport from, String to, BlockingQueue<Received> inbox)
            throws InterruptedException {
        for (int attempt = 0; attempt < 100; attempt++) {
            from.send(to, HELLO);
            Received received = inbox.poll(100, TimeUnit.MILLISECONDS);
            if (received != null) {
                return received;
            }
        }
        throw new AssertionError("no message arrived at " + to + ": " + from.health());
    }

    @Test
    void deliversMessageWithSenderName() throws Exception {
        DatagramTransport a = a(1);
        b(1);
        Received received = sendUntilDelivered(a, "b", inboxB);
        assertThat(received.sender()).isEqualTo("a");
        assertThat(received.payload()).isEqualTo(HELLO);
    }

    @Test
    void receivesFromAndRepliesToNodeThatIsNotYetPeer() throws Exception {
        DatagramTransport a = open("a", 1, key, inboxA, List.of(addressA), Map.of());
        assertThatCode(() -> a.send("b", HELLO)).doesNotThrowAnyException();

        assertThat(sendUntilDelivered(b(1), "a", inboxA).sender()).isEqualTo("b");
        assertThat(sendUntilDelivered(a, "b", inboxB).sender()).isEqualTo("a");
    }

    @Test
    void deliversMessagesAgainAfterEitherNodeRestarts() throws Exception {
        DatagramTransport a = a(1);
        DatagramTransport b = b(1);
        sendUntilDelivered(a, "b", inboxB);
        b.close();
        b(2);
        sendUntilDelivered(a, "b", inboxB);
        a.close();
        sendUntilDelivered(a(2), "b", inboxB);
    }

    @Test
    void sendToUnreachablePeerDoesNotThrow() {
        DatagramTransport a = a(1);
        for (int message = 0; message < 50; message++) {
            assertThatCode(() -> a.send("b", HELLO)).doesNotThrowAnyException();
        }
        assertThat(a.health().socketError()).isEmpty();
    }

    @Test
    void retriesBindUntilAddressIsFree() throws Exception {
        DatagramTransport a;
        try (DatagramSocket _ = new DatagramSocket(addressA)) {
            a = new DatagramTransport(
                    List.of(addressA),
                    Map.of("b", List.of(addressB)),
                    new DatagramSecurity(key, "a", 1, new SecureRandom()),
                    inboxA::add);
            opened.add(a);
            Await.until(
                    "the bind error", () -> a.health().socketError().orElse("").contains("in use"));
            a.send("b", HELLO);
            assertThat(a.health().sendFailures()).isPositive();
        }
        b(1);
        sendUntilDelivered(a, "b", inboxB);
    }

    @Test
    void reportsAddressOfNodeWithDifferentKey() {
        byte[] otherKey = new byte[32];
        otherKey[0] = 1;
        DatagramTransport a = a(1);
        DatagramTransport wrongKeyNode = open("b", 1, KeyRing.of(new ClusterKey(otherKey)), inboxB);
        Await.until("a rejected peer", () -> {
            wrongKeyNode.send("a", HELLO);
            return a.health().rejectedPeers().size() == 1;
        });
        assertThat(a.health().rejectedPeers().getFirst().source()).isEqualTo(addressB.getAddress());
        assertThat(inboxA).isEmpty();
    }

    @Test
    void reportsNodeStartedFromOldCopyOfItsDisk() throws Exception {
        DatagramTransport a = a(1);
        DatagramTransport b = b(7);
        sendUntilDelivered(b, "a", inboxA);
        b.close();

        DatagramTransport old = b(3);
        byte[] later = "again".getBytes(StandardCharsets.UTF_8);
        Await.until("a rejected peer", () -> {
            old.send("a", later);
            return !a.health().rejectedPeers().isEmpty();
        });
        assertThat(a.health().rejectedPeers())
                .singleElement()
                .returns(DropReason.OLD_SESSION, RejectedPeer::reason)
                .returns(addressB.getAddress(), RejectedPeer::source);
        assertThat(inboxA).noneMatch(received -> Arrays.equals(received.payload(), later));
    }

    @Test
    void countsMalformedDatagramsAndStillDeliversMessages() throws Exception {
        long seed = 11;
        Random random = new Random(seed);
        b(1);
        try (DatagramSocket hostile = new DatagramSocket()) {
            for (int round = 0; round < 500; round++) {
                byte[] bytes = new byte[random.nextInt(3000)];
                random.nextBytes(bytes);
                hostile.send(new DatagramPacket(bytes, bytes.length, addressB));
            }
        }
        DatagramTransport a = a(1);
        sendUntilDelivered(a, "b", inboxB);
        Await.until(
                "a malformed datagram to be counted, seed " + seed,
                () -> opened.getFirst().health().rejected().getOrDefault(DropReason.MALFORMED, 0L) > 0);
    }

    @Test
    void interruptOfSendingThreadDoesNotCloseSocket() throws Exception {
        DatagramTransport a = a(1);
        b(1);
        sendUntilDelivered(a, "b", inboxB);
        Thread sender = Thread.ofPlatform().start(() -> {
            Thread.currentThread().interrupt();
            a.send("b", HELLO);
        });
        sender.join();
        assertThat(inboxB.poll(20, TimeUnit.SECONDS)).isNotNull();
        assertThat(a.health().socketError()).isEmpty();
    }

    @Test
    void rejectsOversizedPayload() {
        DatagramTransport a = a(1);
        assertThatThrownBy(() -> a.send("b", new byte[1201])).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void deliversMessageOnceOverTwoLinksWithoutCountingCopyAsRejected() throws Exception {
        DatagramTransport a =
                open("a", 1, key, inboxA, withSecondAddress(addressA), Map.of("b", withSecondAddress(addressB)));
        DatagramTransport b =
                open("b", 1, key, inboxB, withSecondAddress(addressB), Map.of("a", withSecondAddress(addressA)));
        sendUntilDelivered(a, "b", inboxB);

        for (byte i = 0; i < 20; i++) {
            a.send("b", new byte[] {7, i});
        }

        Await.until("the last message", () -> inboxB.stream().anyMatch(message -> message.payload()[1] == 19));
        assertThat(inboxB).filteredOn(message -> message.payload()[0] == 7).hasSize(20);
        assertThat(b.health().rejected()).isEmpty();
    }

    @Test
    void deliversOverSecondLinkAndDetectsFailedFirstLinkByPing() throws Exception {
        InetSocketAddress second = withSecondAddress(addressB).getLast();
        DatagramTransport a =
                open("a", 1, key, inboxA, withSecondAddress(addressA), Map.of("b", withSecondAddress(addressB)));
        open(
                "b",
                1,
                key,
                inboxB,
                List.of(second),
                Map.of("a", List.of(withSecondAddress(addressA).getLast())));
        sendUntilDelivered(a, "b", inboxB);

        Links links = a.links().get("b");
        Await.until("a failed link", () -> {
            a.ping();
            return !links.failed().isEmpty();
        });

        assertThat(links.failed()).containsExactly(new Link(addressA, addressB));
        assertThat(links.best().map(Link::remote)).contains(second);
        assertThat(inboxB).allMatch(message -> Arrays.equals(message.payload(), HELLO));
    }

    private List<InetSocketAddress> withSecondAddress(InetSocketAddress first) {
        return List.of(first, new InetSocketAddress(loopback.host(2), first.getPort()));
    }
}

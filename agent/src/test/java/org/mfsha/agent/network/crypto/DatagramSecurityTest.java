package org.mfsha.agent.network.crypto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.mfsha.node.key.ClusterKey;

final class DatagramSecurityTest {
    private static final byte[] HELLO = "hello".getBytes(StandardCharsets.UTF_8);

    private static final long SECOND = 1_000_000_000;
    private static final InetAddress NODE = InetAddress.getLoopbackAddress();

    private long nowNanos;
    private final KeyRing key = KeyRing.of(new ClusterKey(filled(1)));
    private final DatagramSecurity a = node("a", 10);
    private final DatagramSecurity b = node("b", 10);

    private static byte[] filled(int value) {
        byte[] bytes = new byte[32];
        Arrays.fill(bytes, (byte) value);
        return bytes;
    }

    private DatagramSecurity node(String name, long incarnation) {
        return node(name, incarnation, key);
    }

    private static DatagramSecurity node(String name, long incarnation, KeyRing key) {
        return new DatagramSecurity(key, name, incarnation, new SecureRandom());
    }

    /** Decrypts a datagram one second after the previous one, so that the rate limiter has no effect. */
    private DecryptResult decrypt(DatagramSecurity receiver, byte[] datagram) {
        nowNanos += SECOND;
        return decrypt(receiver, datagram, Optional.of(NODE));
    }

    private DecryptResult decrypt(DatagramSecurity receiver, byte[] datagram, Optional<InetAddress> node) {
        return receiver.decrypt(datagram, datagram.length, node, nowNanos);
    }

    private void handshake(DatagramSecurity left, String leftName, DatagramSecurity right, String rightName) {
        decrypt(right, left.encrypt(rightName, new byte[0]));
        decrypt(left, right.encrypt(leftName, new byte[0]));
        decrypt(right, left.encrypt(rightName, new byte[0]));
    }

    private static void assertRejected(DecryptResult result, DropReason reason) {
        assertThat(result).isEqualTo(new DecryptResult.Rejected(reason));
    }

    @Test
    void decryptsMessageAfterHandshake() {
        handshake(a, "a", b, "b");
        assertThat(decrypt(b, a.encrypt("b", HELLO))).isInstanceOfSatisfying(DecryptResult.Message.class, message -> {
            assertThat(message.sender()).isEqualTo("a");
            assertThat(message.payload()).isEqualTo(HELLO);
        });
    }

    @Test
    void handshakeCompletesInOneRoundTrip() {
        assertThat(decrypt(b, a.encrypt("b", HELLO))).isEqualTo(new DecryptResult.UnknownIncarnation("a"));
        assertThat(decrypt(a, b.encrypt("a", HELLO))).isInstanceOf(DecryptResult.Message.class);
        assertThat(decrypt(b, a.encrypt("b", HELLO))).isInstanceOf(DecryptResult.Message.class);
    }

    @Test
    void rejectsReplayedDatagram() {
        handshake(a, "a", b, "b");
        byte[] datagram = a.encrypt("b", HELLO);
        decrypt(b, datagram);
        assertRejected(decrypt(b, datagram), DropReason.REPEATED);
    }

    @Test
    void doesNotDeliverRecordedDatagramToRestartedReceiver() {
        handshake(a, "a", b, "b");
        byte[] recorded = a.encrypt("b", HELLO);
        DatagramSecurity restarted = node("b", 11);
        assertThat(decrypt(restarted, recorded)).isEqualTo(new DecryptResult.UnknownIncarnation("a"));
    }

    @Test
    void rejectsDatagramAddressedToAnotherNode() {
        handshake(a, "a", b, "b");
        DatagramSecurity c = node("c", 1);
        assertRejected(decrypt(c, a.encrypt("b", HELLO)), DropReason.UNDECRYPTABLE);
    }

    @Test
    void rejectsDatagramReflectedToItsSender() {
        assertRejected(decrypt(a, a.encrypt("b", HELLO)), DropReason.UNKNOWN_SENDER);
    }

    @Test
    void rejectsDatagramFromPreviousIncarnationOfRestartedSender() {
        handshake(a, "a", b, "b");
        byte[] late = a.encrypt("b", HELLO);
        DatagramSecurity restarted = node("a", 11);
        handshake(restarted, "a", b, "b");
        assertRejected(decrypt(b, late), DropReason.OLD_SESSION);
    }

    @Test
    void detectsTwoSendersWithSameIncarnationNumber() {
        handshake(a, "a", b, "b");
        DatagramSecurity clone = node("a", 10);
        assertRejected(decrypt(b, clone.encrypt("b", HELLO)), DropReason.SESSION_CLASH);
    }

    @Test
    void rejectsDatagramEncryptedWithDifferentKey() {
        DatagramSecurity wrongKeyNode = node("a", 99, KeyRing.of(new ClusterKey(filled(2))));
        assertRejected(decrypt(b, wrongKeyNode.encrypt("b", HELLO)), DropReason.UNDECRYPTABLE);
    }

    @Test
    void forgedHigherIncarnationDoesNotEvictRealIncarnation() {
        handshake(a, "a", b, "b");
        decrypt(b, node("a", 99, KeyRing.of(new ClusterKey(filled(2)))).encrypt("b", HELLO));
        assertThat(decrypt(b, a.encrypt("b", HELLO))).isInstanceOf(DecryptResult.Message.class);
    }

    /**
     * Floods node b with forged datagrams from new incarnations and returns how many of them caused a key derivation.
     */
    private long countKeyDerivationsInFlood(int datagrams, Optional<InetAddress> source) {
        KeyRing other = KeyRing.of(new ClusterKey(filled(2)));
        return IntStream.range(0, datagrams)
                .mapToObj(
                        incarnation -> decrypt(b, node("a", incarnation, other).encrypt("b", HELLO), source))
                .filter(new DecryptResult.Rejected(DropReason.UNDECRYPTABLE)::equals)
                .count();
    }

    @Test
    void floodIsRateLimitedAndDoesNotAffectOtherIncarnationsOrNodes() throws Exception {
        handshake(a, "a", b, "b");
        nowNanos += SECOND;
        assertThat(countKeyDerivationsInFlood(2_000, Optional.of(NODE))).isEqualTo(RateLimiter.PER_SECOND);
        assertThat(countKeyDerivationsInFlood(2_000, Optional.empty())).isEqualTo(RateLimiter.PER_SECOND);
        assertThat(decrypt(b, a.encrypt("b", HELLO), Optional.of(NODE))).isInstanceOf(DecryptResult.Message.class);
        Optional<InetAddress> otherNode = Optional.of(InetAddress.getByName("127.0.0.2"));
        assertThat(decrypt(b, node("c", 1).encrypt("b", HELLO), otherNode))
                .isEqualTo(new DecryptResult.UnknownIncarnation("c"));
    }

    @Test
    void restartedNodeReconnectsDuringFloodFromItsSpoofedAddress() {
        handshake(a, "a", b, "b");
        DatagramSecurity restarted = node("a", 11);
        nowNanos += SECOND;
        countKeyDerivationsInFlood(2_000, Optional.of(NODE));
        assertRejected(decrypt(b, restarted.encrypt("b", HELLO), Optional.of(NODE)), DropReason.RATE_LIMITED);
        decrypt(restarted, b.encrypt("a", HELLO), Optional.of(NODE));
        assertThat(decrypt(b, restarted.encrypt("b", HELLO), Optional.of(NODE)))
                .isInstanceOf(DecryptResult.Message.class);
    }

    @Test
    void acceptsAnySenderWithClusterKeyBecauseMembershipCanChange() {
        DatagramSecurity x = node("x", 1);
        handshake(x, "x", b, "b");
        assertThat(decrypt(b, x.encrypt("b", HELLO))).isInstanceOf(DecryptResult.Message.class);
    }

    @Test
    void detectsEveryFlippedBit() {
        handshake(a, "a", b, "b");
        byte[] datagram = a.encrypt("b", HELLO);
        for (int bit = 0; bit < datagram.length * 8; bit++) {
            byte[] changed = datagram.clone();
            changed[bit / 8] ^= (byte) (1 << (bit % 8));
            assertThat(decrypt(b, changed)).as("bit %d", bit).isInstanceOf(DecryptResult.Rejected.class);
        }
        assertThat(decrypt(b, datagram)).isInstanceOf(DecryptResult.Message.class);
    }

    @Test
    void detectsEveryTruncation() {
        handshake(a, "a", b, "b");
        byte[] datagram = a.encrypt("b", HELLO);
        for (int length = 0; length < datagram.length; length++) {
            assertThat(b.decrypt(datagram, length, Optional.of(NODE), 0))
                    .as("length %d", length)
                    .isInstanceOf(DecryptResult.Rejected.class);
        }
    }

    @Test
    void rejectsRandomBytesWithoutThrowing() {
        long seed = 42;
        Random random = new Random(seed);
        byte[] real = a.encrypt("b", HELLO);
        for (int round = 0; round < 20_000; round++) {
            byte[] datagram = new byte[random.nextInt(200)];
            random.nextBytes(datagram);
            // Give half of the datagrams a valid prefix, so that they pass the first format check.
            System.arraycopy(
                    real, 0, datagram, 0, random.nextBoolean() ? Math.min(datagram.length, random.nextInt(60)) : 0);
            int number = round;
            assertThatCode(() -> assertThat(decrypt(b, datagram)).isInstanceOf(DecryptResult.Rejected.class))
                    .as("seed %d round %d", seed, number)
                    .doesNotThrowAnyException();
        }
    }

    @Test
    void datagramDoesNotContainPlaintext() {
        byte[] payload = "a confidential payload".getBytes(StandardCharsets.US_ASCII);
        String datagram = new String(a.encrypt("b", payload), StandardCharsets.ISO_8859_1);
        assertThat(datagram).doesNotContain("confidential");
    }

    @Test
    void equalPayloadsYieldDifferentCiphertextsEvenWithSameIncarnationNumber() {
        List<byte[]> datagrams = List.of(
                a.encrypt("b", HELLO),
                a.encrypt("b", HELLO),
                a.encrypt("c", HELLO),
                node("a", 10).encrypt("b", HELLO));
        Set<String> tails = new HashSet<>();
        for (byte[] datagram : datagrams) {
            tails.add(Arrays.toString(Arrays.copyOfRange(datagram, datagram.length - 21, datagram.length)));
        }
        assertThat(tails).hasSize(datagrams.size());
    }
}

package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.OptionalInt;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests a standby's changelog receiver and acknowledgement sender. Plain sockets stand in for the mfsmaster that sends
 * entries and the leader's agent that receives the acknowledgements.
 */
final class ChangelogReceiverIT {
    private static final int TIMEOUT_MILLIS = 10_000;

    private static final InetSocketAddress LOCAL_ADDRESS = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private final AckSender ackSender = new AckSender();
    private ServerSocket listener;
    private DatagramSocket leader;
    private ChangelogReceiver receiver;
    private Socket master;

    @BeforeEach
    void connect() throws Exception {
        listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        leader = new DatagramSocket(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        leader.setSoTimeout(TIMEOUT_MILLIS);
        var masterAddress = new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort());
        receiver = ChangelogReceiver.connect(
                ackSender, masterAddress.getAddress(), masterAddress, Duration.ofMillis(TIMEOUT_MILLIS));
        master = listener.accept();
    }

    @AfterEach
    void tearDown() throws IOException {
        receiver.close();
        master.close();
        leader.close();
        listener.close();
    }

    /** Builds a MATOAN_METACHANGES_LOG packet. */
    private static byte[] entryPacket(long version) {
        byte[] text = "100|A()\0".getBytes(java.nio.charset.StandardCharsets.ISO_8859_1);
        return ByteBuffer.allocate(17 + text.length)
                .putInt(51)
                .putInt(9 + text.length)
                .put((byte) 0xff)
                .putLong(version)
                .put(text)
                .array();
    }

    private void masterSends(long... versions) throws IOException {
        for (long version : versions) {
            master.getOutputStream().write(entryPacket(version));
        }
    }

    private ByteBuffer receiveAck() throws IOException {
        var packet = new DatagramPacket(new byte[100], 100);
        leader.receive(packet);
        assertThat(packet.getLength()).isEqualTo(16);
        return ByteBuffer.wrap(packet.getData());
    }

    private void awaitAck(long version) throws IOException {
        long acknowledged = 0;
        while (acknowledged < version) {
            acknowledged = receiveAck().getLong();
        }
        assertThat(acknowledged).isEqualTo(version);
    }

    private void startAckSender() throws IOException {
        ackSender.start(LOCAL_ADDRESS, (InetSocketAddress) leader.getLocalSocketAddress(), new AckKey(1, 2));
    }

    /**
     * Uses the eight-byte test vector from the appendix of the SipHash paper (SipHash-2-4, key 00 to 0f, message 00 to
     * 07).
     */
    @Test
    void authenticatesAckWithSipHash() throws IOException {
        ackSender.setStoredVersion(0x0706050403020100L);
        ackSender.start(
                LOCAL_ADDRESS,
                (InetSocketAddress) leader.getLocalSocketAddress(),
                new AckKey(0x0706050403020100L, 0x0f0e0d0c0b0a0908L));
        assertThat(receiveAck().getLong(8)).isEqualTo(0x93f5f5799a932462L);
    }

    @Test
    void acknowledgesReceivedEntriesBeforeTheyAreRead() throws IOException {
        ackSender.setStoredVersion(7);
        startAckSender();
        masterSends(7, 8, 9);
        awaitAck(10);
        assertThat(ackSender.receivedVersion()).isEqualTo(10);
        assertThat(receiver.hasInput()).isTrue();

        byte[] buffer = new byte[1_000];
        assertThat(receiver.read(buffer, 0, buffer.length, 0)).hasValue(3 * entryPacket(7).length);
        assertThat(receiver.read(buffer, 0, buffer.length, 1)).isEmpty();
    }

    @Test
    void remembersAcknowledgedEntriesThatWereNeverStored() throws IOException {
        ackSender.setStoredVersion(7);
        startAckSender();
        masterSends(7, 8, 9);
        awaitAck(10);

        ackSender.stop();
        ackSender.setStoredVersion(0);

        assertThat(ackSender.receivedVersion()).isZero();
        assertThat(ackSender.acknowledgedVersion()).isEqualTo(10);
        ackSender.forgetAcknowledged();
        assertThat(ackSender.acknowledgedVersion()).isZero();
    }

    @Test
    void doesNotAcknowledgeEntriesAfterGapUntilItIsFilled() throws IOException {
        ackSender.setStoredVersion(7);
        startAckSender();
        masterSends(9, 10);
        awaitAck(7);
        byte[] buffer = new byte[1_000];
        assertThat(receiver.read(buffer, 0, buffer.length, TIMEOUT_MILLIS)).isPresent();
        assertThat(ackSender.receivedVersion()).isEqualTo(7);
        ackSender.setStoredVersion(9); // The gap was filled from another source.
        awaitAck(11);
    }

    @Test
    void unreadEntriesNoLongerCountAsReceivedAfterClose() throws IOException {
        ackSender.setStoredVersion(7);
        startAckSender();
        masterSends(7);
        awaitAck(8);
        receiver.close();
        assertThat(ackSender.receivedVersion()).isEqualTo(7);
    }

    @Test
    void returnsBufferedDataBeforeEndOfStream() throws IOException {
        masterSends(7);
        master.close();
        byte[] buffer = new byte[1_000];
        int length = entryPacket(7).length;
        assertThat(receiver.read(buffer, 0, buffer.length, TIMEOUT_MILLIS)).hasValue(length);
        assertThat(receiver.read(buffer, 0, buffer.length, TIMEOUT_MILLIS)).isEqualTo(OptionalInt.of(0));
    }
}

package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how a {@link SegmentQueue} holds a chunkserver's segments, and that it never strands them. */
class SegmentQueueIT extends ConnectionFixture {
    private SegmentQueue queue;

    @BeforeEach
    void openQueue() throws Exception {
        firewall = onServer(() -> Firewall.open(List.of(virtualIp), new Firewall.Ports(19_419, PORT, 19_420, 19_429)));
        queue = onServer(firewall::queueChunkserverSegments);
        client.setTcpNoDelay(true);
    }

    private SegmentQueue.Segment send(int value) throws IOException {
        assertThat(queue.receive(Duration.ZERO)).isEmpty(); // Shows that the reader is alive.
        client.getOutputStream().write(value);
        return queue.receive(Duration.ofMillis(TIMEOUT_MILLIS)).orElseThrow();
    }

    private void closeQueue() throws Exception {
        onServer(() -> {
            queue.close();
            return true;
        });
    }

    @Test
    void holdsIncomingSegmentsButNotCommandsAndLeavesNoRule() throws Exception {
        SegmentQueue.Segment segment = send(7);
        assertThat(segment.length()).isOne();
        assertThat(segment.head().get(0)).isEqualTo((byte) 7);
        assertThat(segment.peer() & 0xffff).isEqualTo(peer().getPort());
        accepted.getOutputStream().write(8);
        assertThat(client.getInputStream().read()).isEqualTo(8);
        assertThat(accepted.getInputStream().available()).isZero();

        queue.release(segment.id());
        var _ = queue.receive(Duration.ZERO);
        assertThat(accepted.getInputStream().read()).isEqualTo(7);

        client.getOutputStream().write(9);
        closeQueue();
        assertThat(accepted.getInputStream().read()).isEqualTo(9);
        assertThat(ruleset()).doesNotContain("jump pacing_queue");
    }

    @Test
    void queuesDeletionsAndTheirRepliesButNotFrequentCommands() throws Exception {
        closeQueue();
        queue = onServer(() -> firewall.queueDeletions(Duration.ZERO));
        accepted.setTcpNoDelay(true);
        byte[] creation = ByteBuffer.allocate(20).putInt(110).putInt(12).array();
        accepted.getOutputStream().write(creation);
        assertThat(client.getInputStream().readNBytes(20)).isEqualTo(creation);
        client.getOutputStream()
                .write(ByteBuffer.allocate(17).putInt(111).putInt(9).array());
        assertThat(accepted.getInputStream().readNBytes(17)).hasSize(17);

        byte[] both = ByteBuffer.allocate(1_000)
                .put(creation)
                .putInt(980, 120)
                .putInt(984, 12)
                .array();
        assertThat(queue.receive(Duration.ZERO)).isEmpty();
        accepted.getOutputStream().write(both);
        SegmentQueue.Segment command =
                queue.receive(Duration.ofMillis(TIMEOUT_MILLIS)).orElseThrow();
        assertThat(command.outgoing()).isTrue();
        assertThat(command.head()).isEqualTo(ByteBuffer.wrap(both));
        assertThat(client.getInputStream().available()).isZero();
        queue.decide(command.id(), true);
        assertThat(client.getInputStream().readNBytes(both.length)).isEqualTo(both);

        client.getOutputStream()
                .write(ByteBuffer.allocate(34).putInt(111).putInt(17, 121).array());
        SegmentQueue.Segment reply;
        do { // The command may have been retransmitted.
            reply = queue.receive(Duration.ofMillis(TIMEOUT_MILLIS)).orElseThrow();
        } while (reply.outgoing());
        assertThat(reply.peer()).isEqualTo(command.peer());
    }

    @Test
    void commandsPassWhileTheReaderIsFrozenAndAreHeldAgainAfterwards() throws Exception {
        closeQueue();
        queue = onServer(() -> firewall.queueDeletions(Duration.ZERO));
        Thread.sleep(SegmentQueue.READER_TIMEOUT.plusMillis(100)); // The freeze.
        accepted.getOutputStream().write(7);
        assertThat(clientReads()).isEqualTo("7");

        assertThat(queue.receive(Duration.ZERO)).isEmpty();
        accepted.getOutputStream().write(8);
        assertThat(queue.receive(Duration.ofMillis(TIMEOUT_MILLIS))
                        .orElseThrow()
                        .head()
                        .get(0))
                .isEqualTo((byte) 8);
    }

    @Test
    void releasedSegmentDoesNotPassTheBlockOfASwitchover() throws Exception {
        queue.release(send(7).id());
        onServer(() -> {
            firewall.apply(EnumSet.of(Firewall.Rule.BLOCK_INCOMING));
            return true;
        });
        closeQueue();
        assertReceivesNothing(accepted);
    }

    @Test
    void segmentsPassIfTheRuleOutlivesTheQueue() throws Exception {
        var _ = send(7);
        queue.close(); // In another namespace, so the rule stays, as after a crash.
        assertThat(ruleset()).contains("jump pacing_queue");
        assertThat(accepted.getInputStream().read()).isEqualTo(7);
    }
}

package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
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

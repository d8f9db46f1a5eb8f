package org.mfsha.agent.network.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.requests.Requests.Version;
import org.mfsha.core.NodeId;

final class RequestsTest {
    private static final NodeId PEER = new NodeId("m2");

    private final RequestHandlers handlers = new RequestHandlers();
    private final Requester requester = new InMemoryRequester(handlers);

    @Test
    void listHasEveryRequestUnderItsOwnName() throws IllegalAccessException {
        List<Object> constants = new ArrayList<>();
        for (Field field : Requests.class.getFields()) {
            if (field.getType() == RequestType.class) {
                constants.add(field.get(null));
            }
        }

        assertThat(constants).containsExactlyInAnyOrderElementsOf(Requests.ALL);
        assertThat(Requests.ALL).map(RequestType::name).doesNotHaveDuplicates();
    }

    @Test
    void attachmentFollowsReply() throws IOException {
        handlers.addStreaming(Requests.FETCH_CHARTS, (known, replies) -> replies.send(known, out -> out.write(42)));

        try (Replies<Version> replies = requester.open(PEER, Requests.FETCH_CHARTS, new Version(7))) {
            assertThat(replies.next()).isEqualTo(new Version(7));
            assertThat(replies.attachment().readAllBytes()).containsExactly(42);
        }
    }

    @Test
    void slowHandlerFailsAfterItsTimeout() {
        var release = new CountDownLatch(1);
        handlers.addSlow(Requests.PROBE_CLIENT_PATH, Duration.ofSeconds(1), empty -> {
            release.await();
            return empty;
        });
        try {
            assertThatThrownBy(() -> requester.call(PEER, Requests.PROBE_CLIENT_PATH, Requests.EMPTY))
                    .hasMessageContaining("did not finish within 1 s");
        } finally {
            release.countDown();
        }
    }

    @Test
    void refusesReplyAfterHandlerHasReturned() {
        List<ReplyWriter<Version>> kept = new ArrayList<>();
        handlers.addStreaming(Requests.FETCH_CHARTS, (_, replies) -> kept.add(replies));

        assertThatThrownBy(() -> requester.call(PEER, Requests.FETCH_CHARTS, new Version(7)))
                .hasMessageContaining("without a complete reply");
        assertThatThrownBy(() -> kept.getFirst().send(new Version(8))).hasMessageContaining("has ended");
    }

    @Test
    void distinguishesRefusedFromUnknownRequest() {
        handlers.refuseOthers("only votes");

        assertThatThrownBy(() -> requester.call(PEER, Requests.REPORT, Requests.EMPTY))
                .hasMessage("only votes");
        assertThatThrownBy(() -> requester.transmit(PEER, "of-a-later-release", new byte[0]))
                .hasMessageContaining("unknown request");
    }

    @Test
    void rejectsOverlongReplyBeforeReadingIt() {
        byte[] length =
                ByteBuffer.allocate(Integer.BYTES).putInt(Integer.MAX_VALUE).array();
        Requester hostile = (_, _, _) -> new ByteArrayInputStream(length);

        assertThatThrownBy(() -> hostile.call(PEER, Requests.REPORT, Requests.EMPTY))
                .hasMessageContaining("exceeds");
    }
}

package org.mfsha.agent.standby.stream;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.agent.network.requests.InMemoryRequester;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.network.transport.Link;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.linux.net.AckKey;

@Timeout(60)
final class AckServiceTest {
    private static final NodeId LEADER = new NodeId("m1");
    private static final long EPOCH = 7;
    private static final InetSocketAddress DISCARD = new InetSocketAddress(InetAddress.getLoopbackAddress(), 9);

    private final AckService service = new AckService(_ -> List.of(new Link(DISCARD, DISCARD)));
    private final CountDownLatch replied = new CountDownLatch(1);
    private final FutureTask<Boolean> subscription = new FutureTask<>(this::subscribe);

    @AfterEach
    void stopService() {
        service.stop();
    }

    @Test
    void rejectsSubscriptionIfNoLeaderIsFollowed() throws IOException {
        assertThat(subscribe()).isFalse();
    }

    @Test
    void acceptsSubscriptionOfFollowedLeaderUntilStopped() throws Exception {
        service.follow(leaderOf(EPOCH));
        Thread.ofPlatform().daemon().start(subscription);

        replied.await();
        service.stop();
        assertThat(subscription.get()).isTrue();
    }

    @Test
    void rejectsSubscriptionIfAnotherEpochIsFollowed() throws Exception {
        service.follow(leaderOf(EPOCH + 1));

        assertThat(subscribe()).isFalse();
    }

    /** Blocks until the subscription ends, and returns whether it was accepted. */
    private boolean subscribe() throws IOException {
        var handlers = new RequestHandlers().addStreaming(Requests.SUBSCRIBE, service::serve);
        var request = new Requests.Subscription(LEADER, EPOCH, AckKey.random(), (Inet4Address) DISCARD.getAddress());
        return new InMemoryRequester(handlers, replied::countDown)
                .call(new NodeId("m2"), Requests.SUBSCRIBE, request)
                .port()
                .isPresent();
    }

    private static Optional<KnownLeader> leaderOf(long epoch) {
        return Optional.of(new KnownLeader(
                LEADER, new Lineage(List.of(new EpochRecord(epoch, LEADER, 1, EpochRecord.Reason.FIRST_START)))));
    }
}

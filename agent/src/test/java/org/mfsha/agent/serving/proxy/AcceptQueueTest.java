package org.mfsha.agent.serving.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AcceptQueueTest {
    private static final long SECOND = 1_000_000_000;

    private final List<String> discarded = new ArrayList<>();
    private final AcceptQueue<String> queue = new AcceptQueue<>(discarded::add);
    private long now;

    @Test
    void servesTheNewestConnectionAndTurnsAwayOneThatItsMountHasGivenUp() {
        arrive("dead", 1);
        now += SECOND / 2;
        arrive("old", 2);
        now += SECOND / 2;
        arrive("new", 3);

        assertThat(queue.expire(Integer.MAX_VALUE, now)).isTrue();

        assertThat(discarded).containsExactly("dead");
        assertThat(List.of(queue.next(), queue.next())).containsExactly("new", "old");
    }

    @Test
    void addressesThatHaveBeenServedOftenComeLastAndTakeTurns() {
        for (int i = 0; i < 2 * AcceptQueue.PRIORITY_CONNECTIONS; i++) {
            arrive("earlier", 1 + i % 2);
            queue.next();
        }
        arrive("mount", 3);
        arrive("a1", 1);
        arrive("a2", 1);
        arrive("b", 2);

        assertThat(Stream.generate(queue::next).limit(4)).containsExactly("mount", "a2", "b", "a1");
    }

    @Test
    void silentConnectionsDoNotDisplaceAMount() {
        arrive("mount", 1);
        for (int i = 0; i < 2 * AcceptQueue.MAX_CONNECTIONS; i++) {
            queue.add("silent" + i, now);
        }

        assertThat(queue.expire(Integer.MAX_VALUE, now)).isFalse();
        assertThat(queue.next()).isEqualTo("mount");
    }

    @Test
    void floodFromOneAddressDoesNotDisplaceAMount() {
        for (int i = 0; i < AcceptQueue.PRIORITY_CONNECTIONS; i++) {
            arrive("earlier", 2);
            queue.next();
        }
        arrive("mount", 1);
        arrive("flood", 2);

        assertThat(queue.expire(1, now)).isTrue();
        assertThat(discarded).containsExactly("flood");
    }

    @Test
    void isStuckIfHardlyAnyClientIsServed() {
        assertThat(secondsUntilStuck(1, 1)).isEqualTo(11);
    }

    /** This is the proxy's rate while mfsmaster answers nothing. */
    @Test
    void floodCannotMakeItStuck() {
        assertThat(secondsUntilStuck(ProxyLoop.MAX_CONNECTING, 1)).isNegative();
        assertThat(secondsUntilStuck(ProxyLoop.MAX_CONNECTING, 4)).isNegative();
    }

    @Test
    void separatePausesOfTheAgentDoNotMakeItStuck() {
        assertThat(secondsUntilStuck(0, 20)).isNegative();
    }

    private int secondsUntilStuck(int servedPerBurst, int intervalSeconds) {
        for (int seconds = intervalSeconds; seconds < 100; seconds += intervalSeconds) {
            for (int host = 0; host < 200; host++) {
                arrive(now + "-" + host, host);
            }
            for (int i = 0; i < servedPerBurst; i++) {
                queue.next();
            }
            now += intervalSeconds * SECOND;
            assertThat(queue.expire(Integer.MAX_VALUE, now)).isTrue();
            if (queue.isStuck()) {
                return seconds;
            }
        }
        return -1;
    }

    private void arrive(String connection, int host) {
        queue.add(connection, now);
        queue.readable(connection, InetAddress.ofLiteral("10.0.0." + host), now);
    }
}

package org.mfsha.agent.leader.connections;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.node.workers.Workers;

final class HostNamesTest {
    @Test
    @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void returnsTheAddressWhileTheResolverIsSilent() throws InterruptedException {
        var asked = new CountDownLatch(1);
        var reply = new CompletableFuture<String>();
        var names = new HostNames(_ -> Optional.empty(), _ -> {
            asked.countDown();
            return reply.join();
        });
        assertThat(names.of("10.0.0.1")).isEqualTo("10.0.0.1");
        Thread lookup = Workers.start("host-names", names::runRound);
        asked.await();

        assertThat(names.of("10.0.0.1")).isEqualTo("10.0.0.1");
        reply.complete("web1");
        lookup.join();
        assertThat(names.of("10.0.0.1")).isEqualTo("web1");
    }

    @Test
    void ignoresANameThatIsNoHostName() {
        var names = new HostNames(_ -> Optional.empty(), _ -> "run `reboot`");
        String before = names.of("10.0.0.1");

        assertThat(names.runRound()).contains(Duration.ZERO);
        assertThat(names.of("10.0.0.1")).isEqualTo(before);
    }
}

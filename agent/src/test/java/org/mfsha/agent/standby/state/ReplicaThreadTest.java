package org.mfsha.agent.standby.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.BootClock;

final class ReplicaThreadTest {
    private final CountDownLatch processExited = new CountDownLatch(1);
    private final ReplicaThread thread = new ReplicaThread(processExited::countDown);

    @Test
    void ioExceptionDoesNotExitProcess() throws IOException {
        thread.run("take over", () -> {
            throw new IOException("a full disk");
        });
        thread.close(() -> {});

        assertThat(processExited.getCount()).isOne();
    }

    @Test
    void errorExitsProcess() throws IOException {
        thread.run("take over", () -> {
            throw new NoClassDefFoundError("org/mfsha/agent/takeover/StandbyPromotion");
        });
        thread.close(() -> {});

        assertThat(processExited.getCount()).isZero();
    }

    @Test
    void runtimeExceptionDoesNotExitProcess() throws IOException {
        thread.run("update the replica", () -> {
            throw new IllegalStateException("unexpected");
        });
        thread.close(() -> {});

        assertThat(processExited.getCount()).isOne();
    }

    @Test
    void runtimeExceptionExitsProcessIfResultIsAwaited() throws IOException {
        thread.runWithin(Duration.ofHours(1), () -> 0, "take over", () -> {
            throw new IllegalStateException("unexpected");
        });
        thread.close(() -> {});

        assertThat(processExited.getCount()).isZero();
    }

    @Test
    void timeoutExitsProcessWhileEarlierTaskBlocksThread() throws Exception {
        thread.run("wait for the disk", processExited::await);

        thread.runWithin(Duration.ofMillis(1), () -> 0, "take over", () -> {});

        assertThat(processExited.await(30, TimeUnit.SECONDS)).isTrue();
        thread.close(() -> {});
    }

    @Test
    void timeoutRestartsUntilProgressEnds() throws Exception {
        var checks = new AtomicInteger();

        thread.runWithin(
                Duration.ofMillis(200),
                () -> checks.incrementAndGet() < 3 ? BootClock.nanos() : 0,
                "take over",
                processExited::await);

        assertThat(processExited.await(30, TimeUnit.SECONDS)).isTrue();
        assertThat(checks).hasValue(3);
        thread.close(() -> {});
    }
}

package org.mfsha.agent.serving;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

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
            throw new NoClassDefFoundError("org/mfsha/agent/serving/Takeover");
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
        thread.runWithin(Duration.ofHours(1), "take over", () -> {
            throw new IllegalStateException("unexpected");
        });
        thread.close(() -> {});

        assertThat(processExited.getCount()).isZero();
    }

    @Test
    void timeoutExitsProcessWhileEarlierTaskBlocksThread() throws Exception {
        thread.run("wait for the disk", processExited::await);

        thread.runWithin(Duration.ofMillis(1), "take over", () -> {});

        assertThat(processExited.await(30, TimeUnit.SECONDS)).isTrue();
        thread.close(() -> {});
    }
}

package org.mfsha.agent.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class TaskTest {
    private final CountDownLatch processExited = new CountDownLatch(1);

    @Test
    void ioExceptionDoesNotExitProcess() {
        task(() -> {
                    throw new IOException("a full disk");
                })
                .run();

        assertThat(processExited.getCount()).isOne();
    }

    @Test
    void errorExitsProcess() {
        task(() -> {
                    throw new NoClassDefFoundError("org/mfsha/agent/serving/Takeover");
                })
                .run();

        assertThat(processExited.getCount()).isZero();
    }

    @Test
    void timeoutExitsProcess() throws Exception {
        task(() -> {})
                .withTimeout(
                        Duration.ofMillis(1)); // The task never runs, as if its thread were blocked by another task.

        assertThat(processExited.await(30, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void runtimeExceptionExitsProcessOnlyIfResultIsAwaited() {
        Task.Work failing = () -> {
            throw new IllegalStateException("unexpected");
        };

        task(failing).run();
        assertThat(processExited.getCount()).isOne();

        task(failing).withTimeout(Duration.ofHours(1)).run();
        assertThat(processExited.getCount()).isZero();
    }

    private Task task(Task.Work task) {
        return new Task("take over", task, processExited::countDown);
    }
}

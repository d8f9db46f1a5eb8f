package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class ThreadFailuresTest {
    private final AtomicInteger exits = new AtomicInteger();
    private final ThreadFailures failures = new ThreadFailures(exits::incrementAndGet);

    private void fail(Thread.Builder builder) throws InterruptedException {
        builder.name("health-check")
                .uncaughtExceptionHandler(failures)
                .start(() -> {
                    throw new IllegalStateException("expected by the test");
                })
                .join();
    }

    @Test
    void uncaughtExceptionInPlatformThreadExitsAgent() throws InterruptedException {
        fail(Thread.ofPlatform());

        assertThat(exits).hasValue(1);
    }

    @Test
    void uncaughtExceptionInVirtualThreadIsReportedAsProblem() throws InterruptedException {
        fail(Thread.ofVirtual());

        assertThat(exits).hasValue(0);
        assertThat(failures.problem().orElseThrow().message()).contains("health-check", "IllegalStateException");
    }
}

package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.Processes;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.testing.Await;
import org.mfsha.node.workers.Workers;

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

    @Test
    void lostDescriptorsExitAgentFromAnyThreadAndDuringShutdown() {
        failures.shuttingDown();

        failures.uncaughtException(
                Thread.ofVirtual().unstarted(() -> {}),
                new Processes.DescriptorsLostError(new IOException("expected by the test")));

        assertThat(exits).hasValue(1);
    }

    @Test
    void optionalTaskIsReportedAndRestarted() throws InterruptedException {
        var runs = new AtomicInteger();
        Workers.startOptional("charts", Workers.Priority.INHERITED, () -> {
            Thread.currentThread().setUncaughtExceptionHandler(failures);
            if (runs.incrementAndGet() == 1) {
                throw new IllegalStateException("expected by the test");
            }
        });

        Await.until("the second run", () -> runs.get() == 2);
        assertThat(exits).hasValue(0);
        assertThat(failures.problem().orElseThrow().message()).contains("charts", "IllegalStateException");
        assertThat(failures.problem()).map(Problem::id).contains(ProblemId.INTERNAL_ERROR);
    }
}

package org.mfsha.agent.leader.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class RetryUntilDoneTest {
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final RetryUntilDone retries = new RetryUntilDone(stopped);
    private final AtomicInteger attempts = new AtomicInteger();
    private final List<String> reported = new ArrayList<>();

    @Test
    void retriesUntilSuccessAndReportsProblemInBetween() throws Exception {
        retries.run("could not repair chunks", () -> {
            retries.problems().forEach(problem -> reported.add(problem.message()));
            if (attempts.incrementAndGet() < 3) {
                throw new IOException("no space left");
            }
        });

        assertThat(attempts).hasValue(3);
        assertThat(reported)
                .hasSize(2)
                .allMatch(
                        message -> message.startsWith("could not repair chunks: no space left; the agent is retrying"));
        assertThat(retries.problems()).isEmpty();
    }

    @Test
    void makesNoFurtherAttemptsAfterServingStops() throws Exception {
        retries.run("could not repair chunks", () -> {
            attempts.incrementAndGet();
            stopped.countDown();
            throw new IOException("no space left");
        });
        retries.run("could not unblock the clients", attempts::incrementAndGet);

        assertThat(attempts).hasValue(1);
    }
}

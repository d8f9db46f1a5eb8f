package org.mfsha.lab.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.system.Await;

@Timeout(30)
class LoadBarrierTest {
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(20);
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(20);

    private final LoadBarrier barrier = new LoadBarrier();
    private final CountDownLatch iterationStarted = new CountDownLatch(1);
    private final CountDownLatch iterationMayFinish = new CountDownLatch(1);

    @Test
    void blocksNewIterationsWhilePaused() throws Exception {
        AtomicInteger iterations = new AtomicInteger();
        Thread[] late = new Thread[1];

        int iterationsDuringPause = barrier.runPaused(LONG_TIMEOUT, () -> {
            late[0] = Thread.ofPlatform().daemon().start(() -> barrier.runIteration(iterations::incrementAndGet));
            assertThatNoException()
                    .isThrownBy(() -> Await.until(
                            "the iteration to block", LONG_TIMEOUT, () -> late[0].getState() == Thread.State.WAITING));
            return iterations.get();
        });

        assertThat(iterationsDuringPause).isZero();
        late[0].join();
        assertThat(iterations).hasValue(1);
    }

    @Test
    void pauseTimesOutIfIterationHangs() throws Exception {
        startBlockedIteration();

        assertThatThrownBy(() -> barrier.runPaused(SHORT_TIMEOUT, () -> true)).isInstanceOf(TimeoutException.class);
    }

    @Test
    void admitsIterationsAgainAfterPauseTimesOut() throws Exception {
        startBlockedIteration();
        assertThatThrownBy(() -> barrier.runPaused(SHORT_TIMEOUT, () -> true)).isInstanceOf(TimeoutException.class);

        AtomicInteger iterations = new AtomicInteger();
        barrier.runIteration(iterations::incrementAndGet);
        assertThat(iterations).hasValue(1);
    }

    @Test
    void runsTaskDespiteHungIterationWhenIgnoringHangs() throws Exception {
        startBlockedIteration();

        assertThat(barrier.runPausedIgnoringHangs(SHORT_TIMEOUT, () -> true)).isTrue();
    }

    @Test
    void pauseWaitsForRunningIteration() throws Exception {
        startBlockedIteration();
        Thread.ofPlatform().daemon().start(iterationMayFinish::countDown);

        assertThat(barrier.runPaused(LONG_TIMEOUT, () -> iterationMayFinish.getCount()))
                .isZero();
    }

    private void startBlockedIteration() throws InterruptedException {
        Thread.ofPlatform()
                .daemon()
                .start(() -> barrier.runIteration(() -> {
                    iterationStarted.countDown();
                    try {
                        iterationMayFinish.await();
                    } catch (InterruptedException interrupted) {
                        Thread.currentThread().interrupt();
                    }
                }));
        iterationStarted.await();
    }
}

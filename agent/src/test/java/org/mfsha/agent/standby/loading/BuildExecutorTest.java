package org.mfsha.agent.standby.loading;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.master.standby.Standby;

final class BuildExecutorTest {
    private final BlockingQueue<Long> failed = new LinkedBlockingQueue<>();
    private final AtomicLong seconds = new AtomicLong(1_000);
    private final BuildExecutor executor = new BuildExecutor(
            new BuildExecutor.BuildListener() {
                @Override
                public void onBuilt(long buildId, Standby standby) {
                    throw new IllegalStateException("no build can succeed in this test");
                }

                @Override
                public void onFailed(long buildId, String description, Throwable failure) {
                    failed.add(buildId);
                }
            },
            () -> TimeUnit.SECONDS.toNanos(seconds.get()));

    @Test
    void delaysNextBuildAfterFailure() throws Exception {
        assertThat(submitFailingBuild()).isTrue();
        assertThat(submitFailingBuild()).as("while a build is in progress").isFalse();
        assertThat(executor.finish(failed.poll(30, TimeUnit.SECONDS), false)).isTrue();

        assertThat(submitFailingBuild()).as("immediately after the failure").isFalse();
        seconds.addAndGet(2);
        assertThat(submitFailingBuild()).as("two seconds later").isTrue();
    }

    private boolean submitFailingBuild() {
        return executor.tryStart("from nothing", () -> {
            throw new IOException("no source is available");
        });
    }

    @Test
    void invalidatedBuildIsNotReportedAndDoesNotDelayTheNextOne() throws Exception {
        submitFailingBuild();
        executor.invalidate();
        assertThat(submitFailingBuild()).as("before it has stopped").isFalse();

        assertThat(executor.finish(failed.poll(30, TimeUnit.SECONDS), false)).isFalse();
        assertThat(submitFailingBuild()).isTrue();
        assertThat(executor.isObsolete()).isFalse();
    }
}

package org.mfsha.node.workers;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class WorkersTest {
    private static String describeCurrentThread() {
        Thread thread = Thread.currentThread();
        return thread.getName()
                + (thread.isVirtual() ? " virtual" : " platform")
                + (thread.isDaemon() ? " daemon" : "");
    }

    @Test
    void threadsHaveTheirNameAndDoNotKeepTheProcessAlive() throws Exception {
        var platform = new CompletableFuture<String>();
        var virtual = new CompletableFuture<String>();

        Workers.start("one", () -> platform.complete(describeCurrentThread()));
        Workers.startVirtual("two", () -> virtual.complete(describeCurrentThread()));

        assertThat(platform.get(1, TimeUnit.MINUTES)).isEqualTo("one platform daemon");
        assertThat(virtual.get(1, TimeUnit.MINUTES)).isEqualTo("two virtual daemon");
    }

    @Test
    void lowestPriorityAppliesBeforeTheTaskRuns() throws Exception {
        ScheduledExecutorService executor = Workers.scheduler("low", Workers.Priority.LOWEST);
        try {
            String stat = executor.submit(() -> Files.readString(Path.of("/proc/thread-self/stat")))
                    .get(1, TimeUnit.MINUTES);

            // The nice value is the 17th field after the name (proc_pid_stat(5)).
            assertThat(stat.substring(stat.lastIndexOf(") ") + 2).split(" ", -1)[16])
                    .isEqualTo("19");
        } finally {
            executor.shutdownNow();
        }
    }

    @Test
    void exceptionOfRepeatedTaskReachesTheHandlerOfItsThread() throws Exception {
        var reported = new CompletableFuture<Throwable>();
        var failure = new IllegalStateException("expected by the test");
        ScheduledExecutorService executor = Workers.scheduler("timer");
        try {
            Workers.repeat(executor, 1_000, () -> {
                Thread.currentThread().setUncaughtExceptionHandler((_, e) -> reported.complete(e));
                throw failure;
            });

            assertThat(reported.get(1, TimeUnit.MINUTES)).isSameAs(failure);
        } finally {
            executor.shutdownNow();
        }
    }
}

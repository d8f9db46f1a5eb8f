package org.mfsha.agent.leader.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.agent.leader.changelog.DiskReserve;
import org.mfsha.agent.leader.tasks.Leadership.Entry;
import org.mfsha.agent.leader.tasks.Leadership.Kind;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.ProblemRegistry;

/** Tests how the leader's tasks are repeated, restarted and ended. */
final class LeadershipTest {
    private final CountDownLatch ended = new CountDownLatch(1);
    private final BlockingQueue<String> calls = new LinkedBlockingQueue<>();

    @Test
    void repeatsTaskUntilItIsComplete() throws Exception {
        try (var _ = start(Kind.ESSENTIAL, round -> round < 2 ? Optional.of(Duration.ZERO) : Optional.empty())) {
            assertCalls("begin", "round", "round", "release");
        }
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void closeEndsWaitingTask(Kind kind) throws Exception {
        try (var _ = start(kind, _ -> Optional.of(Duration.ofDays(1)))) {
            assertCalls("begin", "round");
        }
        assertCalls("ended", "release");
    }

    @Test
    void releasesAndRestartsOptionalTaskAfterFailure() throws Exception {
        IntFunction<Optional<Duration>> failsOnce = round -> {
            if (round == 1) {
                throw new IllegalStateException("injected");
            }
            return Optional.empty();
        };
        try (var _ = start(Kind.OPTIONAL, failsOnce)) {
            assertCalls("begin", "round", "release", "failure", "begin", "round", "release");
        }
    }

    @Test
    void closeEndsTasksFirstAndRunsAllStepsInOrderDespiteFailure() {
        Closeable first = () -> calls.add(ended.getCount() == 0 ? "first" : "too early");
        Closeable failing = () -> {
            throw new IOException("injected");
        };
        var leadership = new Leadership(ended, List.of(), List.of(first, failing, () -> calls.add("last")));

        assertThatThrownBy(leadership::close).hasMessage("injected");
        assertThat(calls).containsExactly("first", "last");
    }

    private void assertCalls(String... expected) throws InterruptedException {
        for (String call : expected) {
            assertThat(calls.poll(30, TimeUnit.SECONDS)).isEqualTo(call);
        }
    }

    @Test
    void problemsAreListedOnlyUntilTheLeadershipEnds() throws IOException {
        var registry = new ProblemRegistry("m1");
        var reserve = new DiskReserve(List.of(), () -> true, _ -> Optional.empty());
        var leadership = new Leadership(ended, List.of(new Entry("task", Kind.VIRTUAL, reserve)), List.of());
        leadership.register(registry, () -> List.of(ProblemId.TASK_FAILED.local("summary", "remedy")));
        assertThat(registry.list()).map(Problem::id).containsExactly(ProblemId.LEADER_DISK_FULL, ProblemId.TASK_FAILED);

        leadership.close();

        assertThat(registry.list()).isEmpty();
    }

    private Leadership start(Kind kind, IntFunction<Optional<Duration>> rounds) {
        var task = new LeaderTask() {
            private int round;

            @Override
            public Duration begin() {
                Thread.currentThread().setUncaughtExceptionHandler((_, _) -> calls.add("failure"));
                calls.add("begin");
                return Duration.ZERO;
            }

            @Override
            public Optional<Duration> runRound() {
                calls.add("round");
                return rounds.apply(++round);
            }

            @Override
            public void onLeadershipEnded() {
                calls.add("ended");
            }

            @Override
            public void release() {
                calls.add("release");
            }
        };
        var leadership = new Leadership(ended, List.of(new Entry("task", kind, task)), List.of());
        leadership.start();
        return leadership;
    }
}

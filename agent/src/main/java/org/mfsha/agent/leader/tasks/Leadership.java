package org.mfsha.agent.leader.tasks;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.mfsha.node.status.ProblemRegistry;
import org.mfsha.node.status.ProblemSource;
import org.mfsha.node.workers.Workers;

/**
 * Starts and ends the tasks that run while this node serves. Each has its own thread, because it may block on a disk or
 * on mfsmaster. Thread-safe.
 */
public final class Leadership implements AutoCloseable {
    /** Determines a task's thread, and the consequence of an uncaught exception; see {@link Workers}. */
    public enum Kind {
        /** A failure terminates the agent. */
        ESSENTIAL,
        /** A failure is reported, and the task is restarted. */
        OPTIONAL,
        /** Like {@link #OPTIONAL}, but with the priority of ordinary processes. */
        BACKGROUND,
        /** Runs on a virtual thread. A failure is reported, and ends the task. */
        VIRTUAL
    }

    /** A task with the name of its thread. */
    public record Entry(String name, Kind kind, LeaderTask task) {}

    private final CountDownLatch ended;
    private final List<Entry> tasks;
    private final List<Closeable> closingSteps;
    private volatile Runnable unregister = () -> {};

    /**
     * @param ended released by {@link #close}; work that a task has started can wait for it as well
     * @param closingSteps run by {@link #close} in this order, even if one of them fails
     */
    public Leadership(CountDownLatch ended, List<Entry> tasks, List<Closeable> closingSteps) {
        this.ended = ended;
        this.tasks = List.copyOf(tasks);
        this.closingSteps = List.copyOf(closingSteps);
    }

    /** Lists the problems of all tasks and of the other sources until {@link #close}. Must be called only once. */
    public void register(ProblemRegistry registry, ProblemSource... others) {
        ProblemSource[] sources = Stream.concat(tasks.stream().map(Entry::task), Stream.of(others))
                .toArray(ProblemSource[]::new);
        registry.register(sources);
        unregister = () -> registry.unregister(sources);
    }

    /** Starts all tasks. Must be called only once. */
    public void start() {
        for (Entry entry : tasks) {
            Workers.Task loop = () -> run(entry.task());
            switch (entry.kind()) {
                case ESSENTIAL -> Workers.start(entry.name(), loop);
                case OPTIONAL -> Workers.startOptional(entry.name(), Workers.Priority.INHERITED, loop);
                case BACKGROUND -> Workers.startOptional(entry.name(), Workers.Priority.NORMAL, loop);
                case VIRTUAL -> Workers.startVirtual(entry.name(), loop);
            }
        }
    }

    private void run(LeaderTask task) throws InterruptedException {
        try {
            for (Optional<Duration> delay = Optional.of(task.begin()); delay.isPresent(); delay = task.runRound()) {
                if (ended.await(delay.get().toNanos(), TimeUnit.NANOSECONDS)) {
                    task.onLeadershipEnded();
                    return;
                }
            }
        } finally {
            task.release();
        }
    }

    /** Ends all tasks, and runs the closing steps. Does not wait for a round in progress, which may be blocked. */
    @Override
    public void close() throws IOException {
        ended.countDown();
        unregister.run();
        closeAll(closingSteps);
    }

    private static void closeAll(List<Closeable> steps) throws IOException {
        if (!steps.isEmpty()) {
            try (var _ = steps.getLast()) {
                closeAll(steps.subList(0, steps.size() - 1));
            }
        }
    }
}

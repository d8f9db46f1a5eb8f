package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import org.mfsha.node.workers.Workers;

/**
 * Starts the rows of {@link AgentTasks} from top to bottom, and stops them from bottom to top. Each method that adds a
 * row returns this table. Not thread-safe.
 */
final class TaskTable implements AutoCloseable {
    private static final Logger LOG = System.getLogger(TaskTable.class.getName());
    private static final Step NOTHING = () -> {};

    /** The start or the stop of a row. It may block, and the next row waits for it. */
    interface Step {
        void run() throws IOException, InterruptedException;
    }

    private record Row(String name, Step start, Step stop) {}

    private final List<Row> rows = new ArrayList<>();
    private final CountDownLatch failed;

    /** @param failed counted down after a fatal error, which ends the {@link #periodic} tasks */
    TaskTable(CountDownLatch failed) {
        this.failed = failed;
    }

    /** Adds a component that owns its threads. */
    TaskTable service(String name, Step start, Step stop) {
        rows.add(new Row(name, start, stop));
        return this;
    }

    /** Adds a step of the start. */
    TaskTable atStart(String name, Step start) {
        return service(name, start, NOTHING);
    }

    /** Adds a step of the stop. */
    TaskTable atStop(String name, Step stop) {
        return service(name, NOTHING, stop);
    }

    /** Adds a platform thread, which the stop does not wait for; see {@link Workers#startOptional}. */
    TaskTable thread(String name, Workers.Priority priority, Workers.Task task) {
        return atStart(name, () -> Workers.startOptional(name, priority, task));
    }

    /** Adds a virtual thread, which the stop does not wait for; see {@link Workers#startPeriodic}. */
    TaskTable periodic(String name, Duration interval, Workers.PeriodicTask task) {
        return atStart(name, () -> Workers.startPeriodic(name, interval, failed, task));
    }

    /** Adds a task that must not block, because it shares the timer's thread; see {@link Workers#repeat}. */
    TaskTable timed(String name, ScheduledExecutorService timer, Duration interval, Runnable task) {
        return atStart(name, () -> Workers.repeat(timer, interval.toMillis(), task));
    }

    /**
     * Starts all rows.
     *
     * @throws IOException from the first row that fails. No later row is started, and the process must exit
     */
    void start() throws IOException, InterruptedException {
        for (Row row : rows) {
            row.start().run();
        }
    }

    /** Stops all rows. A failure is logged, because the remaining rows still have to stop mfsmaster. */
    @Override
    public void close() {
        for (Row row : rows.reversed()) {
            try {
                row.stop().run();
            } catch (IOException | RuntimeException e) {
                LOG.log(Level.ERROR, "could not stop the task " + row.name() + " cleanly", e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}

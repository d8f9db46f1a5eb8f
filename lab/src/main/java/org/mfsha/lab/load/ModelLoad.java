package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Parallel;

/** Runs one thread for each {@link Subject} of a directory, and replaces the subjects that are no longer usable. */
final class ModelLoad extends Load {
    private static final Duration STEP_INTERVAL = Duration.ofMillis(40);

    /** The rest of a longer step is a wait for the file system, and does not count as work. */
    private static final Duration MAX_STEP_WORK = Duration.ofMillis(200);

    /** Limits the rate of a persistent error. */
    private static final Duration REPLACEMENT_PAUSE = Duration.ofSeconds(1);

    private final String directory;
    private final List<Worker> workers = new ArrayList<>();

    /** Constructs a subject without accessing the file system. */
    interface Factory {
        Subject create(Ledger ledger, String path, SplittableRandom random);
    }

    /** Creates a directory through a mount on the host of the tools. */
    ModelLoad(ClientTools tools, Path mount, String directory, LoadBarrier barrier, Consumer<Completion> observer)
            throws IOException {
        super(mount, barrier, observer);
        this.directory = directory;
        Files.createDirectory(mount.resolve(directory));
        // Without the trash, the removal of a snapshot frees its chunks.
        tools.run("mfssettrashtime", "0", mount.resolve(directory).toString());
    }

    /** Starts threads whose subjects have names with this prefix. */
    void start(String prefix, int threads, SplittableRandom random, Factory factory) {
        for (int i = 0; i < threads; i++) {
            Worker worker = new Worker(directory + "/" + prefix + i, random.split(), factory);
            workers.add(worker);
            startWorker(worker.name, STEP_INTERVAL, worker::iterate, worker::retire);
        }
    }

    /** Returns a wait until each thread has worked for this much longer. */
    Progress progress(Duration work) {
        List<Long> targets = workers.stream()
                .map(worker -> worker.workedNanos.get() + work.toNanos())
                .toList();
        return timeout -> {
            for (int i = 0; i < workers.size(); i++) {
                Worker worker = workers.get(i);
                long target = targets.get(i);
                Await.until("progress of " + worker.name, timeout, () -> worker.workedNanos.get() >= target);
            }
        };
    }

    /** Waits for the threads of a load. */
    interface Progress {
        void await(Duration timeout) throws IOException, InterruptedException, TimeoutException;
    }

    /** See {@link Subject#settle}. The load must be paused. */
    void settle() throws IOException, InterruptedException {
        var _ = Parallel.collect(workers, worker -> {
            worker.current.ifPresent(Subject::settle);
            worker.retireIfUnusable();
            return List.of();
        });
    }

    /** Checks the current subjects, and those that were replaced since the previous call. The load must be settled. */
    void checkStored(Path newMount) throws IOException, InterruptedException {
        var _ = Parallel.collect(workers, worker -> {
            while (!worker.retired.isEmpty()) {
                worker.retired.removeFirst().checkStored(newMount);
            }
            if (worker.current.isPresent()) {
                worker.current.get().checkStored(newMount);
                worker.retireIfUnusable();
                worker.retired.clear();
            }
            return List.of();
        });
    }

    /** The barrier separates the accesses of the worker's thread from those of the checks. */
    private final class Worker {
        private final String name;
        private final SplittableRandom random;
        private final Factory factory;
        private final List<Subject> retired = new ArrayList<>();
        private final AtomicLong workedNanos = new AtomicLong();
        private Optional<Subject> current = Optional.empty();
        private int generation;
        private long resumeNanos = System.nanoTime();

        Worker(String name, SplittableRandom random, Factory factory) {
            this.name = name;
            this.random = random;
            this.factory = factory;
        }

        /** Does not sleep during a pause, because a check would have to wait for its end. */
        void iterate() {
            long startNanos = System.nanoTime();
            if (startNanos - resumeNanos >= 0) {
                Duration pause = current.isPresent() ? current.get().step() : replace();
                retireIfUnusable();
                resumeNanos = System.nanoTime() + pause.toNanos();
            }
            workedNanos.addAndGet(
                    STEP_INTERVAL.toNanos() + Math.min(System.nanoTime() - startNanos, MAX_STEP_WORK.toNanos()));
        }

        private Duration replace() {
            Subject subject = factory.create(ledger(), name + "." + generation++, random.split());
            if (!subject.create()) {
                subject.close();
                return REPLACEMENT_PAUSE;
            }
            current = Optional.of(subject);
            return Duration.ZERO;
        }

        void retireIfUnusable() {
            if (current.isPresent() && !current.get().isUsable()) {
                retire();
            }
        }

        void retire() {
            current.ifPresent(Subject::close);
            current.ifPresent(retired::add);
            current = Optional.empty();
        }
    }
}

package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;

/**
 * Measures how often a host loss gives a busy job a false {@code ENOENT} or {@code EEXIST}. Each job creates, renames
 * and removes entries in a private directory without a pause, and never reuses a name, so every such error is false.
 */
final class RetryErrorTrial {
    static final int JOBS = 8;

    private static final int LOSSES = 10;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** The operations of each job before the fault, and after the takeover. */
    private static final int PROGRESS = 100;

    private static final int STEPS = 5;

    private final Lab lab;

    private static final class Job implements SequentialJobs.Operation {
        final Path directory;
        final AtomicLong completed = new AtomicLong();
        volatile boolean failed;

        Job(Path directory) {
            this.directory = directory;
        }

        @Override
        public void run(long number) throws IOException {
            Path created = directory.resolve("a" + number / STEPS);
            Path renamed = directory.resolve("b" + number / STEPS);
            Path subdirectory = directory.resolve("c" + number / STEPS);
            try {
                switch ((int) (number % STEPS)) {
                    case 0 -> Files.createFile(created);
                    case 1 -> Files.move(created, renamed, StandardCopyOption.ATOMIC_MOVE);
                    case 2 -> Files.delete(renamed);
                    case 3 -> Files.createDirectory(subdirectory);
                    default -> Files.delete(subdirectory);
                }
            } catch (NoSuchFileException | FileAlreadyExistsException _) {
                failed = true;
            }
            completed.incrementAndGet();
        }
    }

    RetryErrorTrial(Lab lab) {
        this.lab = lab;
    }

    Result run() throws IOException, InterruptedException, TimeoutException {
        List<Path> mounts = new ArrayList<>();
        for (Host client : lab.hosts(HostKind.CLIENT)) {
            mounts.add(lab.mount(client.name()));
        }
        List<Long> failedJobs = new ArrayList<>();
        for (int loss = 0; loss < LOSSES; loss++) {
            failedJobs.add(loseLeader(mounts));
        }
        return Result.ok(Map.of("failed_jobs", failedJobs));
    }

    /** Returns the number of jobs that got a false error. */
    private long loseLeader(List<Path> mounts) throws IOException, InterruptedException, TimeoutException {
        AgentStatus leader = lab.awaitLeader(0, TIMEOUT);
        lab.awaitHot(lab.otherCandidate(leader.node()), TIMEOUT);
        lab.awaitSynchronous(TIMEOUT);
        Await.until(
                "the end of the recovery",
                TIMEOUT,
                () -> !lab.agent(leader.node()).status().recovering());
        List<Job> jobs = new ArrayList<>();
        try (var running = new SequentialJobs()) {
            for (int i = 0; i < JOBS; i++) {
                jobs.add(new Job(Files.createTempDirectory(mounts.get(i % mounts.size()), "job")));
                running.start("job" + i, Duration.ZERO, jobs.getLast());
            }
            awaitProgress(jobs);
            lab.powerOff(leader.node());
            lab.awaitLeader(leader.epoch(), TIMEOUT);
            awaitProgress(jobs);
            running.stop(TIMEOUT);
        }
        lab.powerOn(leader.node());
        return jobs.stream().filter(job -> job.failed).count();
    }

    private static void awaitProgress(List<Job> jobs) throws IOException, InterruptedException, TimeoutException {
        List<Long> targets =
                jobs.stream().map(job -> job.completed.get() + PROGRESS).toList();
        for (int i = 0; i < jobs.size(); i++) {
            AtomicLong completed = jobs.get(i).completed;
            long target = targets.get(i);
            Await.until("the progress of job " + i, TIMEOUT, () -> completed.get() >= target);
        }
    }
}

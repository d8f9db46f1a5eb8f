package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.Ucarp;
import org.mfsha.lab.load.ErrnoNames;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Signals;

/**
 * Measures how often a crash gives a busy job a false error, or breaks a {@link DirectoryLock}. Each mount has one job
 * and one contender for the lock. The crashes alternate between a killed mfsmaster and a lost host. In a lab without
 * agents, mfsmaster is started again at once.
 *
 * <p>The network is {@link Network#DELAYED}. Without a delay, requests mostly wait for a CPU, so a crash seldom occurs
 * between the replication of a change and its reply.
 */
record RetryErrorTrial(Lab lab, boolean usesUcarp) {
    /** The system in which ucarp chooses the leader, so that replication is asynchronous. */
    static final String UCARP = "ucarp";

    static final int JOBS = 3;

    private static final int CRASHES = 10;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** The rounds of each job and contender before the crash, and after it. */
    private static final int PROGRESS = 10;

    /** Changes names in a private directory without a pause. It never reuses a name, so every error is false. */
    private record Job(Path directory, List<String> errors) implements SequentialJobs.Operation {
        private static final List<Step> STEPS = List.of(
                new Step("create", (first, _) -> Files.createFile(first)),
                new Step("rename", (first, second) -> Files.move(first, second, StandardCopyOption.ATOMIC_MOVE)),
                new Step("link", (_, second) -> Files.createLink(Path.of(second + "-link"), second)),
                new Step("unlink", (_, second) -> Files.delete(second)),
                new Step("symlink", (first, _) -> Files.createSymbolicLink(Path.of(first + "-link"), first)),
                new Step("mkdir", (first, _) -> Files.createDirectory(Path.of(first + "-directory"))),
                new Step("rmdir", (first, _) -> Files.delete(Path.of(first + "-directory"))));

        @Override
        public void run(long number) {
            for (Step step : STEPS) {
                try {
                    step.call().run(directory.resolve("a" + number), directory.resolve("b" + number));
                } catch (IOException failure) {
                    errors.add(describe(step.name(), failure));
                    return; // The errors of the following steps could be correct.
                }
            }
        }
    }

    private record Step(String name, Call call) {}

    private interface Call {
        void run(Path first, Path second) throws IOException;
    }

    /** Starts the lab of {@link ComparedClusters#MFSHA}, {@link ComparedClusters#PLAIN} or {@link #UCARP}. */
    static Lab startLab(LabSpec named, String system) throws IOException, InterruptedException {
        return switch (system) {
            case ComparedClusters.PLAIN -> Lab.up(named.asBare().withHosts(1, 0, 2, JOBS));
            case UCARP -> Lab.up(named.withHosts(2, 0, 2, JOBS), Ucarp::prepare);
            default -> Lab.up(named.withHosts(2, 1, 2, JOBS));
        };
    }

    /** Returns an error as the raw data shows it, such as {@code mkdir EEXIST}. */
    static String describe(String call, IOException failure) {
        return call + " " + ErrnoNames.in(failure.toString()).orElseGet(failure::toString);
    }

    /** Runs the trial in a new lab. It fails if an error occurs before a crash. */
    Result run() throws IOException, InterruptedException, TimeoutException {
        Network.DELAYED.applyTo(lab);
        List<Path> mounts = new ArrayList<>();
        for (Host client : lab.hosts(HostKind.CLIENT)) {
            mounts.add(lab.mount(client.name()));
        }
        awaitReadyLeader();
        Map<String, Long> roundTrips = Network.roundTripsMicros(lab);
        List<Map<String, Object>> crashes = new ArrayList<>();
        for (int crash = 0; crash < CRASHES; crash++) {
            crashes.add(measure(crash % 2 == 0 ? Trial.Case.PROCESS_KILL : Trial.Case.HOST_LOSS, mounts));
        }
        return Result.ok(Map.of("round_trip_us", roundTrips, "crashes", crashes));
    }

    private Map<String, Object> measure(Trial.Case fault, List<Path> mounts)
            throws IOException, InterruptedException, TimeoutException {
        String leader = awaitReadyLeader();
        Path lockName = Files.createTempDirectory(mounts.getFirst(), "shared")
                .getFileName()
                .resolve("lock");
        var lock = new DirectoryLock(
                mounts.stream().map(mount -> mount.resolve(lockName)).toList());
        List<Job> jobs = new ArrayList<>();
        try (var running = new SequentialJobs()) {
            for (Path mount : mounts) {
                jobs.add(new Job(Files.createTempDirectory(mount, "job"), new CopyOnWriteArrayList<>()));
                running.start("job" + jobs.size(), Duration.ZERO, jobs.getLast());
                running.start("contender" + jobs.size(), Duration.ZERO, _ -> lock.contend(mount.resolve(lockName)));
            }
            running.awaitProgress(PROGRESS, TIMEOUT);
            if (!lock.errors().isEmpty()
                    || jobs.stream().anyMatch(job -> !job.errors().isEmpty())) {
                throw new LabException("errors occurred before the crash: " + jobs + ", lock " + lock.errors());
            }
            crashAndRestart(fault, leader);
            running.awaitProgress(PROGRESS, TIMEOUT);
            RecoveryWait.awaitAgent(lab, TIMEOUT); // The mounts reconnect once more at the end of the recovery.
            running.awaitProgress(2, TIMEOUT);
            lock.stop();
            running.stop(TIMEOUT);
        }
        Map<String, Object> result = new LinkedHashMap<>();
        result.put("fault", Trial.id(fault));
        result.put("job_errors", jobs.stream().map(Job::errors).toList());
        result.put("lock_errors", lock.errors());
        result.put("no_holder", lock.isOrphaned());
        result.put("two_holders", lock.hadTwoHolders());
        return result;
    }

    /** Returns the leader as soon as it has no recovery, and a hot standby that is in sync unless ucarp is used. */
    private String awaitReadyLeader() throws IOException, InterruptedException, TimeoutException {
        String leader = ComparedClusters.leader(lab);
        if (!lab.spec().bare()) {
            lab.awaitHot(lab.otherCandidate(leader), TIMEOUT);
            if (!usesUcarp) {
                lab.awaitSynchronous(TIMEOUT);
            }
            RecoveryWait.awaitAgent(lab, TIMEOUT);
        }
        return leader;
    }

    private void crashAndRestart(Trial.Case fault, String leader)
            throws IOException, InterruptedException, TimeoutException {
        long epoch = lab.spec().bare() ? 0 : lab.awaitLeader(0, TIMEOUT).epoch();
        if (fault == Trial.Case.HOST_LOSS) {
            // Otherwise, mfsmaster would still execute the requests that are in its delayed link when that is cut.
            lab.freeze(leader, ProcessSelector.ALL);
            lab.powerOff(leader);
        } else if (lab.spec().bare()) {
            // As in a real crash, the child process survives, and finishes writing the changelog.
            Signals.KILL.send(List.of(OverheadTrial.master(lab, leader).pid()));
        } else {
            Lab.requireMatch(lab.kill(leader, ProcessSelector.MFSMASTER), ProcessSelector.MFSMASTER, leader);
        }
        if (lab.spec().bare()) {
            Await.until(
                    "the exit of mfsmaster",
                    TIMEOUT,
                    () -> lab.processes(leader, ProcessSelector.MFSMASTER).isEmpty());
        } else {
            lab.awaitLeader(epoch, TIMEOUT);
        }
        lab.powerOn(leader);
        if (usesUcarp) {
            Ucarp.start(lab);
        }
    }
}

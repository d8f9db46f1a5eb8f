package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.EmulatedChunkservers;
import org.mfsha.lab.EmulatedMounts;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;

/**
 * Causes a takeover with {@link EmulatedMounts}, beside which a real mount changes directories and writes small
 * files.
 *
 * @param holderFiles the number of open files of every tenth mount
 * @param holderLocks the number of chunks that each of these mounts has locked at the fault
 * @param chunkservers the number of {@link EmulatedChunkservers} beside the two real ones
 */
record LargeSiteTrial(Fault fault, int mounts, int holderFiles, int holderLocks, int chunkservers) {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** The fault that hits the leader. */
    enum Fault {
        HOST_LOSS,
        PROCESS_KILL,
        SWITCHOVER
    }

    static LabSpec spec(LabSpec named, boolean plain) {
        return plain ? named.asBare().withHosts(1, 0, 2, 1) : named.withHosts(2, 1, 2, 1);
    }

    /** Runs the trial in a new lab, and returns its figures. Fails if any mount gets an error. */
    Map<String, Object> run(Lab lab) throws IOException, InterruptedException, TimeoutException {
        RecoveryWait.awaitAgent(lab, TIMEOUT);
        String leader = ComparedClusters.leader(lab);
        Map<String, Object> result = new LinkedHashMap<>();
        long startedAt = System.nanoTime();
        try (var site = EmulatedMounts.start(lab, mounts, holderFiles);
                var emulated = EmulatedChunkservers.start(lab, chunkservers);
                var jobs = new SequentialJobs()) {
            emulated.awaitRegistrations(startedAt, TIMEOUT);
            lab.awaitSynchronous(TIMEOUT);
            RecoveryWait.awaitSteadyState(lab, TIMEOUT);
            site.startWrites(holderLocks);
            Path mount = lab.mount("client1");
            jobs.startStandardJobs(mount);
            Files.writeString(mount.resolve("before"), "data");

            site.forgetReconnections();
            long faultAt = System.nanoTime();
            inject(lab, leader);
            result.put("all_back_ms", TimeUnit.NANOSECONDS.toMillis(site.awaitReconnections(TIMEOUT) - faultAt));
            site.endWrites();
            result.put(
                    "registered_ms",
                    TimeUnit.NANOSECONDS.toMillis(emulated.awaitRegistrations(faultAt, TIMEOUT) - faultAt));
            RecoveryWait.awaitAgent(lab, TIMEOUT);
            site.awaitConnected(TIMEOUT);
            result.put("direct_ms", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - faultAt));
            Map<String, Long> slowest = new LinkedHashMap<>();
            jobs.stop(TIMEOUT)
                    .forEach((job, times) -> slowest.put(job, SequentialJobs.longestGapMillis(times, faultAt)));
            result.put("slowest_ms", slowest);
            result.put("connections", site.connections());
            result.put("incidents", lab.incidents());
        }
        return result;
    }

    private void inject(Lab lab, String leader) throws IOException, InterruptedException {
        switch (fault) {
            case HOST_LOSS -> lab.powerOff(leader);
            case PROCESS_KILL -> lab.kill(leader, ProcessSelector.MFSMASTER);
            case SWITCHOVER -> lab.switchover(Optional.empty());
        }
    }
}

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
import org.mfsha.lab.experiment.Footprint;
import org.mfsha.lab.system.Await;

/**
 * Measures a takeover with {@link EmulatedMounts}, beside which a real mount changes directories and writes small
 * files. In a lab without agents, mfsmaster is killed and started again at once.
 *
 * @param holderFiles the number of open files of every tenth mount
 * @param holderLocks the number of chunks that each of these mounts has locked at the fault
 * @param chunkservers the number of {@link EmulatedChunkservers} beside the two real ones
 */
record LargeSiteTrial(Trial.Case fault, int mounts, int holderFiles, int holderLocks, int chunkservers) {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** In this time, a new agent compiles its code, and archives the first entries. */
    private static final Duration WARM_UP = Duration.ofSeconds(30);

    /** Covers several of the agent's periodic tasks. */
    private static final Duration IDLE = Duration.ofSeconds(10);

    /** Creates a trial of a host loss, with the usual open files and no chunk locks. */
    LargeSiteTrial(int mounts) {
        this(Trial.Case.HOST_LOSS, mounts, EmulatedMounts.HOLDER_FILES, 0, 0);
    }

    static LabSpec spec(LabSpec named, boolean plain) {
        return plain ? named.asBare().withHosts(1, 0, 2, 1) : named.withHosts(2, 1, 2, 1);
    }

    /** Runs the trial in a new lab, and returns its figures. Fails if any mount gets an error. */
    Map<String, Object> run(Lab lab, int run, boolean measuresCpu)
            throws IOException, InterruptedException, TimeoutException {
        RecoveryWait.awaitAgent(lab, TIMEOUT);
        String leader = ComparedClusters.leader(lab);
        Map<String, Object> result = new LinkedHashMap<>();
        long startedAt = System.nanoTime();
        try (var site = EmulatedMounts.start(lab, mounts, holderFiles);
                var emulated = EmulatedChunkservers.start(lab, chunkservers);
                var jobs = new SequentialJobs()) {
            emulated.awaitRegistrations(startedAt, TIMEOUT);
            if (!lab.spec().bare()) {
                lab.awaitSynchronous(TIMEOUT);
            }
            if (!lab.spec().bare() && measuresCpu) {
                Thread.sleep(WARM_UP.minusNanos(System.nanoTime() - startedAt));
                result.put("agent_cpu_milli", agentCpu(lab, leader));
            }
            RecoveryWait.awaitSteadyState(lab, TIMEOUT);
            site.startWrites(holderLocks);
            Path mount = lab.mount("client1");
            jobs.startStandardJobs(mount);
            Files.writeString(mount.resolve("before"), "data");
            RecoveryTrial.awaitPhase(run);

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

    private static long agentCpu(Lab lab, String host) throws IOException, InterruptedException {
        Footprint before = Footprint.of(lab);
        Thread.sleep(IDLE); // This is the measured interval.
        return Footprint.of(lab).millicoresSince(before).get(host + " agent");
    }

    private void inject(Lab lab, String leader) throws IOException, InterruptedException, TimeoutException {
        if (lab.spec().bare()) {
            lab.kill(leader, ProcessSelector.MFSMASTER);
            Await.until(
                    "the exit of mfsmaster",
                    TIMEOUT,
                    () -> lab.processes(leader, ProcessSelector.MFSMASTER).isEmpty());
            lab.start(leader);
            return;
        }
        switch (fault) {
            case HOST_LOSS -> lab.powerOff(leader);
            case PROCESS_KILL -> lab.kill(leader, ProcessSelector.MFSMASTER);
            case SWITCHOVER -> lab.switchover(Optional.empty());
        }
    }
}

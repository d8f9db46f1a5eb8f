package org.mfsha.lab.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.load.ColdFiles;
import org.mfsha.lab.load.ColdLoad;
import org.mfsha.lab.load.ColdReport;
import org.mfsha.lab.load.DualTimestamp;

/**
 * Powers the leader off under a {@link ColdLoad} and observes the cluster until recovery has ended.
 *
 * @param system the system under test; it must have a leader and a standby, and all chunks must be registered
 * @param leader the host that fails
 */
record RecoveryTrial(SystemUnderTest system, Trial trial, ColdFiles files, String leader) {
    private static final long WARM_UP_MILLIS = 1500;

    /** The load continues this long after recovery, to include the clients' move to direct connections. */
    private static final long POST_RECOVERY_MILLIS = 3000;

    private static final Duration STAGE_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration OPERATION_TIMEOUT = Duration.ofMinutes(1);
    private static final int SECOND_MILLIS = 1000;

    /**
     * Returns the offset of a run's fault within the wall-clock second. Chunkservers reconnect on whole seconds
     * (masterconn.c, 4.59.2), so the result depends on it. Five consecutive runs are 200 ms apart, and ten are 100 ms
     * apart.
     */
    static int phaseMillis(int run) {
        return ((run - 1) * 400 + (run - 1) / 5 * 100) % SECOND_MILLIS;
    }

    /** Runs the trial. Times are milliseconds since the fault, or durations. */
    Result run() throws IOException, InterruptedException, TimeoutException {
        Lab lab = system.lab();
        String successor = lab.otherCandidate(leader);
        Map<String, Object> result = new LinkedHashMap<>();
        String timedOut = "";
        DualTimestamp fault;
        ColdReport all;
        try (ColdLoad load = ColdLoad.start(lab, files)) {
            TimeUnit.MILLISECONDS.sleep(WARM_UP_MILLIS);
            fault = inject(result);
            try {
                observe(successor, fault, result);
                TimeUnit.MILLISECONDS.sleep(POST_RECOVERY_MILLIS);
            } catch (TimeoutException timeout) {
                timedOut = String.valueOf(timeout.getMessage());
            }
            result.put("observed_ms", millisSince(fault, System.nanoTime()));
            all = load.stop(OPERATION_TIMEOUT);
        }
        ColdReport affected = all.since(fault.nanos());
        if (affected.unfinished() > 0 && timedOut.isEmpty()) {
            timedOut = affected.unfinished() + " operations did not return";
        }
        result.put("operations", affected.operations().size());
        result.put("slowest_before_fault_ms", all.before(fault.nanos()).slowestMillis());
        result.put("slowest_ms", affected.slowestMillisByKind());
        result.put("errors", all.errors());
        result.put("unfinished", affected.unfinished());
        result.put("available_memory_mib", MachineInfo.availableMebibytes());
        if (timedOut.isEmpty()) {
            Map<String, Long> copies = new LinkedHashMap<>();
            affected.writtenChunksByCopies(lab.hosts(HostKind.CLIENT).getFirst())
                    .forEach((count, chunks) -> copies.put(count.toString(), chunks));
            result.put("written_chunks_by_copies", copies);
        }
        return new Result(timedOut.isEmpty() ? Result.Outcome.OK : Result.Outcome.TIMED_OUT, result, timedOut);
    }

    private DualTimestamp inject(Map<String, Object> result) throws IOException, InterruptedException {
        awaitPhase(trial.run());
        DualTimestamp fault = DualTimestamp.now();
        result.put("phase_ms", fault.epochMillis() % SECOND_MILLIS);
        system.lab().powerOff(leader);
        return fault;
    }

    /** Sleeps until the next {@link #phaseMillis} of a run. */
    static void awaitPhase(int run) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(Math.floorMod(phaseMillis(run) - System.currentTimeMillis(), SECOND_MILLIS));
    }

    private void observe(String successor, DualTimestamp fault, Map<String, Object> result)
            throws IOException, InterruptedException, TimeoutException {
        Lab lab = system.lab();
        Duration timeout = lab.spec().scaled(STAGE_TIMEOUT);
        system.awaitServing(successor, timeout);
        List<RecoveryWait.Progress> progress = RecoveryWait.awaitRegistration(lab, timeout);
        result.put("registered_ms", millisSince(fault, progress.getLast().nanos()));
        RecoveryWait.awaitAgent(lab, timeout);
        result.put("recovered_ms", millisSince(fault, System.nanoTime()));
    }

    private static long millisSince(DualTimestamp fault, long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(nanos - fault.nanos());
    }
}

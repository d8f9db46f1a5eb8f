package org.mfsha.lab.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.bench.Plan.Trial;
import org.mfsha.lab.experiment.Footprint;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.DualTimestamp;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.VerificationOutcome;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;

/**
 * Injects one fault into a healthy cluster under full load and measures the effect on the applications.
 *
 * @param takeoverTimeout the maximum time from the start of a takeover until the applications resume
 */
record FaultTrial(SystemUnderTest system, Trial trial, Duration takeoverTimeout) {
    private static final Duration WARM_UP_TIMEOUT = Duration.ofMinutes(1);
    private static final int WARM_UP_OPERATIONS = 500;

    /**
     * Allows the workload's own directories to be replicated first. If they were lost, nothing else could be verified.
     */
    private static final Duration MIN_WARM_UP_TIME = Duration.ofMillis(2500);

    private static final int PROGRESS_OPERATIONS = 50;

    /** Longer than any delay that a takeover can cause, except for locked chunks. */
    private static final Duration HUNG_OPERATION_TIMEOUT = Duration.ofSeconds(20);

    /**
     * The maximum time for the virtual IP to move. All tools move it on their own timers, regardless of how much
     * metadata must be loaded afterwards; the slowest needs ten seconds. A tool that has not reacted by then does not
     * monitor this kind of fault.
     */
    private static final Duration DETECTION_TIMEOUT = Duration.ofSeconds(20);

    /** The load continues this long after a takeover, to include delayed effects. */
    private static final long POST_TAKEOVER_MILLIS = 3000;

    /** An application that completed no operation in this final period of the trial counts as still stalled. */
    private static final long STALL_THRESHOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(POST_TAKEOVER_MILLIS / 2);

    private static final int MAX_SAMPLES = 10;

    /** Injects the fault and returns the trial's entry for {@code results.json}. */
    Map<String, Object> run() throws IOException, InterruptedException, TimeoutException {
        long loadStartNanos = System.nanoTime();
        try (Workload workload =
                new Workload(system.lab().mount("client1"), system.lab().mount("client2"), "bench", trial.run())) {
            workload.awaitWarmup(loadStartNanos, WARM_UP_OPERATIONS, MIN_WARM_UP_TIME, WARM_UP_TIMEOUT);
            Map<String, Long> memory = Footprint.of(system.lab()).residentKib();
            String leader = system.leader().orElseThrow(() -> new IOException("no leader before the fault"));
            DualTimestamp faultTime = DualTimestamp.now();
            system.inject(trial.fault(), leader);
            FailoverOutcome outcome = observeFailover(system.lab().otherCandidate(leader), workload);
            Map<String, Object> result = result(workload, loadStartNanos, faultTime, outcome);
            result.put("resident_kib", memory);
            killClients();
            return result;
        }
    }

    /**
     * The cluster's reaction to the fault.
     *
     * @param detected whether the virtual IP moved to the other host
     * @param successor that host, if it started serving
     * @param endNanos when the observation ended ({@link System#nanoTime()})
     */
    private record FailoverOutcome(boolean detected, Optional<String> successor, long endNanos) {}

    private FailoverOutcome observeFailover(String other, Workload workload) throws IOException, InterruptedException {
        boolean detected = false;
        Optional<String> successor = Optional.empty();
        try {
            Await.until("the virtual IP on " + other, DETECTION_TIMEOUT, () -> {
                TimeUnit.MILLISECONDS.sleep(SystemUnderTest.POLL_INTERVAL_MILLIS);
                return system.lab().hasVirtualIp(other);
            });
            detected = true;
            long deadline = System.nanoTime() + takeoverTimeout.toNanos();
            system.awaitServing(other, takeoverTimeout);
            successor = Optional.of(other);
            Duration remaining = Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
            workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, remaining);
            RecoveryWait.awaitRegistration(system.lab(), takeoverTimeout);
            RecoveryWait.awaitAgent(system.lab(), takeoverTimeout);
            TimeUnit.MILLISECONDS.sleep(POST_TAKEOVER_MILLIS);
        } catch (TimeoutException _) {
            // A timeout is a valid result. The trial's entry reports which applications are still stalled.
        }
        return new FailoverOutcome(detected, successor, System.nanoTime());
    }

    /** Kills the mounts. Otherwise an application that waits for a master that is never replaced would not exit. */
    private void killClients() throws IOException, InterruptedException {
        for (Host host : system.lab().hosts(HostKind.CLIENT)) {
            system.lab().kill(host.name(), ProcessSelector.ALL);
        }
    }

    private Map<String, Object> result(
            Workload workload, long loadStartNanos, DualTimestamp faultTime, FailoverOutcome outcome)
            throws IOException, InterruptedException {
        long endNanos = outcome.endNanos();
        LoadStats metadata = workload.metadataStats(faultTime.nanos(), endNanos);
        LoadStats data = workload.dataStats(faultTime.nanos(), endNanos);
        LoadStats both = metadata.merge(data);
        boolean metadataResumed = workload.metadataStats(endNanos - STALL_THRESHOLD_NANOS, endNanos)
                        .acknowledged()
                > 0;
        boolean dataResumed =
                workload.dataStats(endNanos - STALL_THRESHOLD_NANOS, endNanos).acknowledged() > 0;
        boolean recovered = outcome.successor().isPresent() && metadataResumed && dataResumed;
        long acknowledged = workload.metadataStats(loadStartNanos, endNanos).acknowledged()
                + workload.dataStats(loadStartNanos, endNanos).acknowledged();

        Map<String, Object> result = new LinkedHashMap<>();
        // STUCK means that an application was still stalled when the timeout expired.
        result.put("outcome", recovered ? "RECOVERED" : outcome.detected() ? "STUCK" : "NOT_NOTICED");
        result.put("limit_ms", (outcome.detected() ? takeoverTimeout : DETECTION_TIMEOUT).toMillis());
        result.put("metadata_stall", Map.of("millis", metadata.stallMillis(), "ended", metadataResumed));
        result.put("data_stall", Map.of("millis", data.stallMillis(), "ended", dataResumed));
        result.put("worst_operation_ms", both.slowestMillis());
        result.put("acknowledged", acknowledged);
        result.put("io_errors", both.errors().size());
        result.put("hanging", 0);
        result.put("repeated", both.repeated());
        List<String> samples = new ArrayList<>();
        if (recovered) { // verification needs a working file system
            VerificationOutcome verification = workload.verifyIgnoringHangs(HUNG_OPERATION_TIMEOUT);
            result.put(
                    "missing",
                    verification.anomalies().stream()
                            .map(Anomaly::operation)
                            .distinct()
                            .count());
            result.put("hanging", verification.hanging().size());
            verification.anomalies().forEach(missing -> samples.add("missing: " + missing));
            verification.hanging().forEach(operation -> samples.add("hangs: " + operation));
        }
        both.errors().forEach(error -> samples.add("failed: " + error));
        result.put("samples", samples.stream().limit(MAX_SAMPLES).toList());
        Optional<SystemUnderTest.TakeoverTimes> takeover = outcome.successor().isPresent()
                ? system.takeoverTimes(faultTime, outcome.successor().get())
                : Optional.empty();
        takeover.ifPresent(times -> result.put("listening_ms", times.listeningMillis()));
        result.put(
                "phases_micros",
                takeover.map(SystemUnderTest.TakeoverTimes::phaseMicros).orElse(Map.of()));
        return result;
    }
}
